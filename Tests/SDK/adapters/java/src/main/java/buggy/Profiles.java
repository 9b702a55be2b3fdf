package buggy;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** Stores profiles with the async client. */
record Profiles(DynamoDbAsyncClient db) {
  /** Returns whether the profile is stored. */
  CompletableFuture<Boolean> save(String user) {
    var key = Map.of("id", fromS(user));
    return db.putItem(put -> put.tableName("profiles").item(key))
        // Bug: an eventually consistent read can miss the write.
        .thenCompose(saved -> db.getItem(get -> get.tableName("profiles").key(key)))
        .thenApply(response -> response.hasItem());
  }
}

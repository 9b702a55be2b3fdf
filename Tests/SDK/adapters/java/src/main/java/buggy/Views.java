package buggy;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** Counts the views of pages. */
record Views(DynamoDbClient db) {
  void add(String page) {
    // Bug: the SDK's retry after a lost response counts the view twice.
    db.updateItem(update -> update.tableName("views").key(Map.of("id", fromS(page)))
        .updateExpression("ADD amount :one").expressionAttributeValues(Map.of(":one", fromN("1"))));
  }
}

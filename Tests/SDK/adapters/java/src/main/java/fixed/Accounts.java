package fixed;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;

/** Moves money between accounts. */
record Accounts(DynamoDbClient db) {
  void transfer(String from, String to, int amount) {
    db.transactWriteItems(
        transaction -> transaction.transactItems(add(from, -amount), add(to, amount)));
  }

  private static TransactWriteItem add(String account, int amount) {
    return TransactWriteItem.builder()
        .update(update -> update.tableName("accounts").key(Map.of("id", fromS(account)))
            .updateExpression("ADD amount :n")
            .expressionAttributeValues(Map.of(":n", fromN(Integer.toString(amount)))))
        .build();
  }
}

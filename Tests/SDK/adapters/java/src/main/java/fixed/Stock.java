package fixed;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** Tracks the stock of products. */
record Stock(DynamoDbClient db) {
  long take(String product, long count) {
    var key = Map.of("id", fromS(product));
    var old = db.getItem(get -> get.tableName("stock").key(key).consistentRead(true)).item();
    long left = Long.parseLong(old.get("amount").n()) - count;
    var item = Map.of("id", fromS(product), "amount", fromN(Long.toString(left)));
    db.putItem(put -> put.tableName("stock").item(item).conditionExpression("amount = :old")
        .expressionAttributeValues(Map.of(":old", old.get("amount"))));
    return left;
  }
}

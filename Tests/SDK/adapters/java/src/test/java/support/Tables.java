package support;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDB;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBClientBuilder;
import java.net.URI;
import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** Clients and test data. */
public final class Tables {
  public static final String ENDPOINT = System.getenv("AWS_ENDPOINT_URL_DYNAMODB");
  public static final DynamoDbClient DB = sync(ENDPOINT);

  private Tables() {}

  static DynamoDbClient sync(String url) {
    return DynamoDbClient.builder().endpointOverride(URI.create(url)).build();
  }

  public static DynamoDbAsyncClient async(String url) {
    return DynamoDbAsyncClient.builder().endpointOverride(URI.create(url)).build();
  }

  public static AmazonDynamoDB versionOne(String url) {
    var endpoint = new EndpointConfiguration(url, System.getenv("AWS_REGION"));
    return AmazonDynamoDBClientBuilder.standard().withEndpointConfiguration(endpoint).build();
  }

  /** Creates a table if it is missing, and items with an amount of 100. */
  public static void create(String name, String... ids) {
    if (!DB.listTables().tableNames().contains(name)) {
      DB.createTable(table -> table.tableName(name).billingMode("PAY_PER_REQUEST")
          .keySchema(key -> key.attributeName("id").keyType("HASH"))
          .attributeDefinitions(key -> key.attributeName("id").attributeType("S")));
    }
    for (String id : ids) {
      DB.putItem(put -> put.tableName(name).item(Map.of("id", fromS(id), "amount", fromN("100"))));
    }
  }

  /** Reads an item's amount consistently. */
  public static int amount(String table, String id) {
    var key = Map.of("id", fromS(id));
    var item = DB.getItem(get -> get.tableName(table).key(key).consistentRead(true)).item();
    return Integer.parseInt(item.get("amount").n());
  }
}

package fixed;

import com.amazonaws.services.dynamodbv2.AmazonDynamoDB;
import com.amazonaws.services.dynamodbv2.model.ScanRequest;
import java.util.ArrayList;
import java.util.List;

/** Lists hosts with version 1 of the SDK. */
record Hosts(AmazonDynamoDB db) {
  List<String> names() {
    var request = new ScanRequest("hosts").withConsistentRead(true);
    List<String> names = new ArrayList<>();
    do {
      var page = db.scan(request);
      page.getItems().forEach(item -> names.add(item.get("id").getS()));
      request.setExclusiveStartKey(page.getLastEvaluatedKey());
    } while (request.getExclusiveStartKey() != null);
    return names;
  }
}

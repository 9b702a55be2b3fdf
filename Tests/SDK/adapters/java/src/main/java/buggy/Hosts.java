package buggy;

import com.amazonaws.services.dynamodbv2.AmazonDynamoDB;
import com.amazonaws.services.dynamodbv2.model.ScanRequest;
import java.util.List;

/** Lists hosts with version 1 of the SDK. */
record Hosts(AmazonDynamoDB db) {
  List<String> names() {
    var request = new ScanRequest("hosts").withConsistentRead(true);
    // Bug: only the first page is read.
    return db.scan(request).getItems().stream().map(item -> item.get("id").getS()).toList();
  }
}

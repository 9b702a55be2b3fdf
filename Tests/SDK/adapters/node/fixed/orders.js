const { client, TableName } = require("../database");

exports.ordersOf = async function ordersOf(buyer) {
  const items = [];
  let cursor;
  do {
    const request = { TableName, ConsistentRead: true, ExclusiveStartKey: cursor };
    const page = await client.scan(request).promise();
    items.push(...page.Items);
    cursor = page.LastEvaluatedKey;
  } while (cursor);
  return items.filter((item) => item.buyer === buyer);
};

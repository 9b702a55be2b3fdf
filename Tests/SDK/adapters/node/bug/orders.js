const { client, TableName } = require("../database");

exports.ordersOf = function ordersOf(buyer) {
  // Bug: this reads only the first page.
  const page = client.scan({ TableName, ConsistentRead: true }).promise();
  return page.then(({ Items }) => Items.filter((item) => item.buyer === buyer));
};

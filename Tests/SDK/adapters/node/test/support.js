// Lets the same tests run under every runner.
const { client, service, TableName } = require("../database");

const runner = global.describe ? global : require("node:test");
exports.describe = runner.describe;
exports.it = runner.it;
exports.before = runner.before ?? runner.beforeAll;
exports.after = runner.after ?? runner.afterAll;

exports.useTable = () => {
  const table = {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
  };
  exports.before(() => service.createTable(table).promise());
  exports.after(() => service.deleteTable({ TableName }).promise());
};

exports.put = (Item) => client.put({ TableName, Item }).promise();

exports.get = async (id) =>
  (await client.get({ TableName, Key: { id }, ConsistentRead: true }).promise()).Item;

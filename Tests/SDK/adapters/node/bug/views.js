const { client, TableName } = require("../database");

exports.countView = async function countView(id) {
  const update = { UpdateExpression: "ADD hits :one", ExpressionAttributeValues: { ":one": 1 } };
  // Bug: if the response is lost, the SDK's retry counts the view again.
  await client.update({ TableName, Key: { id }, ...update }).promise();
};

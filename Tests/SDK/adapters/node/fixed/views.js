const { client, TableName } = require("../database");

exports.countView = async function countView(id, view) {
  const values = { ":view": client.createSet([view]) };
  const update = { UpdateExpression: "ADD hits :view", ExpressionAttributeValues: values };
  await client.update({ TableName, Key: { id }, ...update }).promise();
};

const { client, TableName } = require("../database");

exports.book = async function book(id, guest) {
  const condition = {
    ConditionExpression: "attribute_not_exists(id) OR guest = :guest",
    ExpressionAttributeValues: { ":guest": guest },
  };
  try {
    await client.put({ TableName, Item: { id, guest }, ...condition }).promise();
    return true;
  } catch (error) {
    if (error.name === "ConditionalCheckFailedException") return false;
    throw error;
  }
};

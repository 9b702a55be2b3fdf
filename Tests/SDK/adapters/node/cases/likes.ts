const { client, TableName } = require("../database");

// The compiler removes this type, which moves the lines below.
interface Update {
  UpdateExpression: string;
  ExpressionAttributeValues: Record<string, number>;
}

async function apply(id: string, update: Update): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, 1));
  // Bug: if the response is lost, the SDK's retry applies the update again.
  await client.update({ TableName, Key: { id }, ...update }).promise();
}

exports.like = async (id: string): Promise<void> => {
  await apply(id, { UpdateExpression: "ADD likes :n", ExpressionAttributeValues: { ":n": 1 } });
};

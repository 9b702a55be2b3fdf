const { DynamoDB } = require("aws-sdk");

const endpoint = process.env.AWS_ENDPOINT_URL_DYNAMODB;
if (!endpoint) throw new Error("run this under atoll exec or atoll explore");

exports.service = new DynamoDB({ endpoint });
exports.client = new DynamoDB.DocumentClient({ endpoint });
exports.TableName = "shop";

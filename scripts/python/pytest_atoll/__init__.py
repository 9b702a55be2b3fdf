"""A pytest plugin for tests against local DynamoDB global tables, with fault injection."""

"""Tests against a DynamoDB of several regions that can be broken; docs/how-to/testing.md tells how."""

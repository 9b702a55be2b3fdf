title: Half a transaction
summary: Another region sees one write of a transfer without the other.
regions: [us-east-1, eu-west-1]
tables: [{name: accounts, key: id}]
setup:
  - "INSERT INTO accounts VALUE {'id': 'ann', 'money': 100}"
  - "INSERT INTO accounts VALUE {'id': 'bob', 'money': 0}"
steps:
  - say: Ann pays Bob 40 in one transaction.
  - in: us-east-1
    transaction:
      - "UPDATE accounts SET money = money - 40 WHERE id = 'ann'"
      - "UPDATE accounts SET money = money + 40 WHERE id = 'bob'"
  - say: Its two writes replicate separately. An auditor reads between them.
  - deliver: {key: ann}
  - in: eu-west-1
    transaction:
      - "SELECT money FROM accounts WHERE id = 'ann'"
      - "SELECT money FROM accounts WHERE id = 'bob'"
  - deliver: all
  - say: "The usual fix: Store data that must add up in one item, or check that all its items have arrived."

title: Write skew
summary: Two transactions each keep a rule, and together break it.
regions: [us-east-1, eu-west-1]
tables: [{name: doctors, key: id}]
setup:
  - "INSERT INTO doctors VALUE {'id': 'ann', 'duty': true}"
  - "INSERT INTO doctors VALUE {'id': 'bob', 'duty': true}"
steps:
  - say: A doctor may leave only while the other is on duty. A transaction checks that.
  - in: us-east-1
    transaction:
      - "EXISTS(SELECT * FROM doctors WHERE id = 'bob' AND duty = true)"
      - "UPDATE doctors SET duty = false WHERE id = 'ann'"
  - in: eu-west-1
    transaction:
      - "EXISTS(SELECT * FROM doctors WHERE id = 'ann' AND duty = true)"
      - "UPDATE doctors SET duty = false WHERE id = 'bob'"
  - say: The writes do not conflict, so both survive. Who is on duty?
  - deliver: all
  - say: "The usual fix: Keep the rule's data in one item, and write it with a condition, in one region or on an MRSC table."

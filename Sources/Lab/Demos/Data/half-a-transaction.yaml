title: Half a transaction
summary: Another region sees one write of a transfer without the other.
number: money
setup: [prepare: {alice: 100, bob: 0}]
readings: {Alice: {get: alice}, Bob: {get: bob}, sum: {sum: $table}}
diagram: [alice, bob]
steps:
  - text: >-
      Alice has 100, and Bob has nothing. Pause replication, and move 40 in one transaction in {a}.
    button: Move 40
    run:
      - fault: pause-replication {a} {b} --table {table}
      - {transact: {alice: -40, bob: 40}, what: "alice -40, bob +40"}
      - pending: 2
      - {sum: $table, is: 100, as: total}
    result: The sum in {a} is still {total}. The transaction waits on the link as two changes.
  - text: Deliver one of the two changes.
    button: Deliver one
    pendingLeft: 1
    run:
      - changes: $table
      - {deliver: $it.key/id/S=alice, if: $it.1}
      - pending: 1
      - {sum: $table, in: $b, isNot: 100, as: total}
    mark: {reading: sum, in: $b, text: partial}
    result: >-
      The sum in {b} is {total}, not 100. A transaction is atomic only in the region that ran it.
  - text: Deliver the other change.
    button: Deliver the other
    pendingLeft: 0
    run:
      - deliver-all: $table
      - {sum: $table, in: $b, is: 100, waits: true, as: total}
    result: >-
      The sum in {b} is {total} again. Read data that must add up in the region that writes it.
next:
  up --detach: three regions
  fault slow us-east-1 eu-west-1 --jitter 100ms: add jitter
  transactions: find partial reads

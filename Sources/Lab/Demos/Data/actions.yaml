# The actions that demos share. ../README.md describes the format.
# Unless an action names others, `in` is the first region and `table` is the demo's table.

# ---- Requests ----

# Sends the operation with its `request`, through DAX if `cached`. Returns the response.
send:
  - {value: $request, plus: {TableName: $table}}
  - http: POST /v1/dynamodb
    body: {region: $in, operation: $send, request: $it, asClient: $asClient, viaDax: $cached}

# Like `send`, but requires success. With `fails`, it requires a server error or a timeout.
dynamodb:
  - {send: $dynamodb, as: response}
  - value: $response.status
    unless: $fails
    is: 200
    otherwise: "{dynamodb} in {in} failed: {response.error} {response.body.message}"
  - do: [{value: $response.status, if: $response.status, above: 499, log: "{dynamodb} → {it}"}]
    if: $fails
    log: ""
  - value: $response

# Sends a write as a client, so that request faults apply to it.
write:
  - dynamodb: $write
    asClient: true
    log: "{in} {write} {what} {note} → {it.status} {it.error} in {it.latencyUs.duration()}"

# Stores each `ID: NUMBER`, and the attributes in `with`.
put:
  - each: $put
    do:
      - {value: {id: {S: $key}, "{number}": {N: "{item}"}}, plus: $with}
      - {write: PutItem, request: {Item: $it}, what: "{key} {number}={item}"}

# Builds the update that adds `by` to an item.
increment:
  - value:
      TableName: $table
      Key: {id: {S: $increment}}
      UpdateExpression: "ADD #n :n"
      ExpressionAttributeNames: {"#n": $number}
      ExpressionAttributeValues: {":n": {N: "{by}"}}

# Adds each `ID: NUMBER` in a request of its own.
add:
  - each: $add
    do: [{increment: $key, by: $item}, {write: UpdateItem, request: $it, what: "{key} +{item}"}]

# Adds each `ID: NUMBER` in one transaction, with an optional `token`.
transact:
  - {each: $transact, do: [{increment: $key, by: $item, select: {Update: $it}}]}
  - {write: TransactWriteItems, request: {TransactItems: $it, ClientRequestToken: $token}}

# Returns an item's number. The read is strongly consistent unless it is `cached`.
get:
  - {value: true, unless: $cached, as: isStrong}
  - dynamodb: GetItem
    request: {Key: {id: {S: $get}}, ConsistentRead: $isStrong}
    as: response
  - value: "$response.body.Item.{number}.N.sum()"
    log: "{in} GetItem {get} {note} → {it} {response.error}"

# Returns an item's version in each region, and its conflicts.
versions:
  - {http: POST /v1/item, body: {table: $table, key: {id: {S: $versions}}}}

# These take a table, and return its items, their count, and the sum of their numbers.
scan:
  - {dynamodb: Scan, table: $scan, request: {ConsistentRead: true}, select: $it.body.Items}
count:
  - {scan: $count, select: $it.count(), log: "{in} Scan, count {note} → {it}"}
sum:
  - {scan: $sum, select: "$it.{number}.N.sum()", log: "{in} Scan, sum {note} → {it}"}

# ---- Faults and pending changes ----

# Takes the words after `atoll fault`. The fault expires after an hour in case the player dies.
fault:
  - http: POST /v1/faults/parse
    body: {words: $fault.words()}
    plus: {forMs: 3600000, isUnscaled: true}
  - http: POST /v1/faults
    body: $it
    undo: {http: "DELETE /v1/faults/{it.id}"}
    log: atoll fault {fault}

heal:
  - {revert: all, log: "healed the demo's faults"}

# Returns a table's pending changes.
changes:
  - {http: "GET /v1/pending?table={changes}", as: response}
  - {value: $it.unknown.count(), is: 0, otherwise: "Cannot list changes: {response.unknown}."}
  - value: $response.changes

# Waits until so many changes are pending.
pending:
  - changes: $table
    select: $it.count()
    is: $pending
    waits: true
    otherwise: "{it} changes are pending, but the demo expects {pending}."

# Delivers a list of changes, which is empty if the user has delivered them by hand.
deliver:
  - http: POST /v1/deliver
    if: $deliver.count()
    body: {ids: $deliver.id}
    log: changes delivered → {it.count}
deliver-all:
  - changes: $deliver-all
  - deliver: $it

# ---- Tables ----

# Waits until a table is active, with its replicas and indexes.
active:
  - dynamodb: DescribeTable
    table: $active
    select:
      - $it.body.Table.TableStatus
      - $it.body.Table.Replicas.ReplicaStatus
      - $it.body.Table.GlobalSecondaryIndexes.IndexStatus
    minus: [ACTIVE]
    is: []
    waits: true
    otherwise: The table {active} did not become active in {in}.

# Creates a table with the key `id`, and the CreateTable members in `with`.
create:
  - value:
      BillingMode: PAY_PER_REQUEST
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
    plus: $with
  - {dynamodb: CreateTable, table: $create, request: $it}
  - active: $create

# Gives a table a replica in each of the demo's other regions.
replicate:
  - {value: $regions, minus: [$a]}
  - each: $it
    do:
      - dynamodb: UpdateTable
        table: $replicate
        request: {ReplicaUpdates: [{Create: {RegionName: $item}}]}
      - active: $replicate
      - {active: $replicate, in: $item, log: "{a} UpdateTable, add {in} → ACTIVE"}

# Creates the demo's table in all its regions, with these items and the members in `definition`.
prepare:
  - {create: $table, with: $definition}
  - replicate: $table
  - {put: $prepare, waits: true}
  - {each: $regions, do: [{count: $table, in: $item, is: $prepare.count(), waits: true}]}
  # A pause would hold these items too until the other regions have confirmed them.
  - pending: 0

enable-pitr:
  - dynamodb: UpdateContinuousBackups
    table: $enable-pitr
    request: {PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true}}

# Restores the demo's table as its second table. Takes the members that select the time.
restore:
  - {value: $restore, plus: {SourceTableName: $table, TargetTableName: $second}}
  - {dynamodb: RestoreTableToPointInTime, request: $it}
  - {active: $second, log: "{in} RestoreTableToPointInTime → ACTIVE"}

# Copies the items that another table lacks.
backfill:
  - {scan: $backfill, as: copies}
  - scan: $table
  - each: $it
    do:
      - write: PutItem
        unless: "$copies.id/S={item.id.S}.count()"
        table: $backfill
        request: {Item: $item, ConditionExpression: attribute_not_exists(id)}
        what: "{item.id.S} (copy)"

# ---- The ring ----

# Returns a table's partitions once each has a leader.
partitions:
  - do:
      - http: GET /v1/ring?region={in}&table={partitions}
        select: $it.tables.0.partitions
        as: all
      - {value: $all.leader.count(), is: $all.count(), otherwise: A partition has no leader.}
      - value: $all
    waits: true

# Returns a key's partition, with the key's `hash`, once it has a leader.
locate:
  - do:
      - {http: "GET /v1/ring/locate?table={table}&key={locate}", as: location}
      - {value: $it.regions.0.partitions.0, plus: {hash: $location.hash}, as: partition}
      - {value: $it.leader, isNot: "", otherwise: "The partition of {locate} has no leader."}
      - value: $partition
    waits: true
    log: atoll ring locate {table} {locate} → partition {it.place}

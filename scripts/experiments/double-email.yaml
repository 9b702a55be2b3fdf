# Both regions of a table have a trigger that sends an e-mail for each order.
#
# Source: AWS on global tables and Lambda: each region's stream includes replicated changes.
# Learn: customers get two e-mails per order, and a partition only delays the second. Store the
# origin region in the item and check it in the function. `atoll demo double-email` shows how.
title: A trigger in each of two regions sends every e-mail twice
regions: [us-east-1, eu-west-1]
load: {us-east-1: 50/s, reads: 0%, triggers: [us-east-1, eu-west-1]}
steps:
  - {at: 5s, fault: partition us-east-1 eu-west-1 --for 5s}
expect:
  - delivered twice > 100
  - lost = 0

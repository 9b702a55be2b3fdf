title: Responses are lost in ${primary}, and then its writes fail
parameters: {length: 2s}
requires: [standby, router]
steps:
  - {at: 2s, fault: "request --effect lost-response --operation UpdateItem --nth 1 --for ${length}"}
  - {after: 0s, fault: "endpoint ${primary} --shape errors --for ${length}"}

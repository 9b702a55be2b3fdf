# Three regions on three machines. An agent runs each node; see "atoll agent --help".
name: three-hosts
regions: [us-east-1, eu-west-1, ap-northeast-1]
hosts:
  us-east-1: east.example.com
  eu-west-1: west.example.com
  ap-northeast-1: north.example.com

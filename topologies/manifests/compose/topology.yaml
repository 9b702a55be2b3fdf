# Written by "atoll topology export"; the next export replaces this file.
name: three-regions
regions:
  - us-east-1
  - eu-west-1
  - ap-northeast-1
replication-factor: 3
network:
  latency: aws
hosts:
  us-east-1-a: us-east-1-a
  us-east-1-b: us-east-1-b
  us-east-1-c: us-east-1-c
  eu-west-1-a: eu-west-1-a
  eu-west-1-b: eu-west-1-b
  eu-west-1-c: eu-west-1-c
  ap-northeast-1-a: ap-northeast-1-a
  ap-northeast-1-b: ap-northeast-1-b
  ap-northeast-1-c: ap-northeast-1-c

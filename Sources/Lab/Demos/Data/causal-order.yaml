title: Causal order
summary: A region sees an item before the one that it refers to.
regions: [us-east-1, eu-west-1]
tables: [{name: posts, key: id}]
steps:
  - say: Ann posts a question, and then its answer.
  - {in: us-east-1, sql: "INSERT INTO posts VALUE {'id': 'question'}"}
  - {in: us-east-1, sql: "INSERT INTO posts VALUE {'id': 'answer'}"}
  - say: Items replicate independently, so the answer can arrive first.
  - deliver: {key: answer}
  - {in: eu-west-1, sql: "SELECT id FROM posts WHERE id = 'answer'", expect: {id: answer}}
  - {in: eu-west-1, sql: "SELECT id FROM posts WHERE id = 'question'", expect: nothing}
  - deliver: all
  - say: "The usual fix: Store related data in one item, or wait for the item that another refers to."

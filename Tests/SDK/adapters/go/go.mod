module corpus.test

go 1.19

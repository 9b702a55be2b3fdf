def test_an_upload_can_be_downloaded(program, table):
    file = program.upload(table, "notes.txt", "Buy tea.")
    assert program.download(table, file) == "Buy tea."

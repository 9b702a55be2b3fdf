from concurrent.futures import ThreadPoolExecutor


def test_a_quote_never_mixes_editions(program, table):
    program.publish(table, 1, bid=10, ask=11)
    with ThreadPoolExecutor(max_workers=2) as pool:
        publisher = pool.submit(program.publish, table, 2, bid=20, ask=21)
        reader = pool.submit(program.quote, table)
    publisher.result()
    assert reader.result() in [(10, 11), (20, 21), None]

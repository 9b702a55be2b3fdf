import uuid

import pytest


@pytest.fixture
def order(table):
    key = f"order#{uuid.uuid4()}"
    table.put_item(Item={"pk": key, "stage": "paid", "address": "1 Mill Lane"})
    return key


def test_the_address_can_change(program, table, order):
    program.change_address(table, order, "9 Dock Road")
    item = table.get_item(Key={"pk": order}, ConsistentRead=True)["Item"]
    assert item["address"] == "9 Dock Road"


def test_a_paid_order_ships(program, table, order):
    program.ship(table, order, "DHL-42")
    assert table.get_item(Key={"pk": order}, ConsistentRead=True)["Item"]["stage"] == "shipped"

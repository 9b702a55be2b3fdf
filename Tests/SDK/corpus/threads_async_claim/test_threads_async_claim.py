import asyncio
import uuid


def test_one_driver_gets_the_ride(program, table):
    ride = f"ride#{uuid.uuid4()}"
    table.put_item(Item={"pk": ride, "destination": "airport"})

    async def offer(*drivers):
        calls = [asyncio.to_thread(program.accept, table, ride, driver) for driver in drivers]
        return await asyncio.gather(*calls)

    assert asyncio.run(offer("ann", "bob", "eve")).count(True) == 1

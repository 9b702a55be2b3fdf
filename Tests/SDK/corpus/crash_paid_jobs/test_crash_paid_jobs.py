import uuid


def test_each_job_costs_five_credits(program, create_table):
    suffix = uuid.uuid4().hex[:8]
    users, jobs = create_table(f"users-{suffix}"), create_table(f"jobs-{suffix}")
    users.put_item(Item={"pk": "ann", "credits": 100})
    program.submit(users, jobs, "ann", ["intro.mov", "talk.mov"])
    assert users.get_item(Key={"pk": "ann"}, ConsistentRead=True)["Item"]["credits"] == 90
    assert jobs.scan(ConsistentRead=True)["Count"] == 2

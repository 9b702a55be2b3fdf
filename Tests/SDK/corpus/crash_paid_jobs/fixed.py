from .bug import charge, new_job


def submit(users, jobs, user, videos):
    payment = {"Update": {"TableName": users.name, **charge(user, 5 * len(videos))}}
    puts = [{"Put": {"TableName": jobs.name, "Item": new_job(user, video)}} for video in videos]
    users.meta.client.transact_write_items(TransactItems=[payment, *puts])

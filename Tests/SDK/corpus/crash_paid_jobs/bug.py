import uuid
from datetime import datetime, timezone


def charge(user, cost):
    return {
        "Key": {"pk": user},
        "UpdateExpression": "SET credits = credits - :cost",
        "ConditionExpression": "credits >= :cost",
        "ExpressionAttributeValues": {":cost": cost},
    }


def new_job(user, video):
    return {
        "pk": str(uuid.uuid4()),
        "user": user,
        "video": video,
        "submitted": datetime.now(timezone.utc).isoformat(),
    }


def submit(users, jobs, user, videos):
    users.update_item(**charge(user, 5 * len(videos)))
    for video in videos:
        # Bug: after a crash here, the user has paid for jobs that do not exist.
        jobs.put_item(Item=new_job(user, video))

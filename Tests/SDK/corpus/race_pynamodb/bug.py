import os
from datetime import datetime, timezone

from pynamodb.attributes import NumberAttribute, UnicodeAttribute, UTCDateTimeAttribute
from pynamodb.models import Model


class Recipe(Model):
    class Meta:
        table_name = "recipes"
        region = "us-east-1"
        host = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
        billing_mode = "PAY_PER_REQUEST"

    slug = UnicodeAttribute(hash_key=True)
    stars = NumberAttribute(default=0)
    votes = NumberAttribute(default=0)
    rated_at = UTCDateTimeAttribute(null=True)


def rate(slug, stars):
    recipe = Recipe.get(slug, consistent_read=True)
    recipe.stars += stars
    recipe.votes += 1
    recipe.rated_at = datetime.now(timezone.utc)
    # Bug: the model has no version, so save() overwrites a concurrent vote.
    recipe.save()
    return recipe.stars / recipe.votes

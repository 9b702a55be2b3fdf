from datetime import datetime, timezone

from pynamodb.attributes import VersionAttribute

from . import bug


class Recipe(bug.Recipe):
    version = VersionAttribute()


def rate(slug, stars):
    """Raises PutError if the recipe changed after the read."""
    recipe = Recipe.get(slug, consistent_read=True)
    recipe.stars += stars
    recipe.votes += 1
    recipe.rated_at = datetime.now(timezone.utc)
    recipe.save()
    return recipe.stars / recipe.votes

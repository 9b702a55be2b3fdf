"""Why a campaign cannot begin or go on."""


class CampaignError(Exception):
    """Told to people as it is. What goes wrong in a seed is a result, and never this."""

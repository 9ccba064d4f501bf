"""Bans, cache purges and WAF reports of the edge hosts."""

"""The plan for a project without the standard defaults. It gives the entries that Freehold 0.1.0 wrote.

Nothing outside this package and plan.py knows these rules. They change only to keep those entries the same.
"""

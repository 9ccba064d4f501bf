"""Receipts: a task writes a PDF for each settled order into a bucket, and the API serves it."""

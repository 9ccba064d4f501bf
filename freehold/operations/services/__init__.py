"""Work with one service: its replicas, secrets, database and buckets."""

"""What the programs and modules for services share: the replicas of a host, and the record in etcd."""

-- The last event for which `orders receipts` has done its work.
INSERT INTO relay VALUES ('receipts', '0', 0);

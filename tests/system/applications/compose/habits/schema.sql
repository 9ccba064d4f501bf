CREATE EXTENSION IF NOT EXISTS vector;
CREATE TABLE run (job text, at timestamptz DEFAULT clock_timestamp());
INSERT INTO run VALUES ('schema');

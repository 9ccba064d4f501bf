-- One value that changes with any product. While it stays the same, the service need not read its cached products
-- again. It is random because a counter would repeat its values after a restore.
CREATE TABLE catalogue_stamp (stamp uuid NOT NULL);
CREATE UNIQUE INDEX catalogue_stamp_one ON catalogue_stamp ((true));
INSERT INTO catalogue_stamp VALUES (gen_random_uuid());
REVOKE ALL ON catalogue_stamp FROM orders;
GRANT SELECT ON catalogue_stamp TO orders;

-- Once for each transaction, however many products it changes.
CREATE FUNCTION catalogue_changes() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF current_setting('orders.stamped', true) IS DISTINCT FROM 'on' THEN
        UPDATE public.catalogue_stamp SET stamp = gen_random_uuid();
        PERFORM set_config('orders.stamped', 'on', true);
    END IF;
    RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION catalogue_changes() FROM PUBLIC;
-- Deferred, so that the row is locked only during the commit, and a long transaction blocks no other writer.
CREATE CONSTRAINT TRIGGER catalogue_changes AFTER INSERT OR UPDATE OR DELETE ON product
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION catalogue_changes();
-- Also for logical replication and for imports with session_replication_role.
ALTER TABLE product ENABLE ALWAYS TRIGGER catalogue_changes;

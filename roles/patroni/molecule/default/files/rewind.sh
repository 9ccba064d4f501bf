#!/bin/sh
# Rewinds a former primary with the given program, and fails unless it then follows the new primary.
# Its last checkpoint spans several WAL segments, as on a busy database. The new primary has deleted all of them.
# Since then it has begun a new segment, as archive_timeout makes it do, and writes nothing more.
set -eu
rewind=$1
PGHOST=$(mktemp --directory)
export PGHOST PGDATABASE=postgres PATH="/usr/lib/postgresql/17/bin:$PATH"
cd "$PGHOST"

clean() {
    tail --lines=5 old.log
    for server in old new; do
        if [ -e $server/postmaster.pid ]; then pg_ctl --silent -D $server --mode=immediate stop; fi
    done
    rm -r "$PGHOST"
}
trap clean EXIT

start() { pg_ctl --silent -D "$1" --log="$1.log" --options="-p $2" start; }
sql() { psql --no-psqlrc --quiet --tuples-only --no-align --port="$1" --command="$2"; }
write() { for _ in 1 2 3; do sql "$1" "INSERT INTO numbers VALUES ($2); SELECT FROM pg_switch_wal()"; done; }
wait_for() {
    for _ in $(seq 600); do
        [ "$(sql "$1" "$2")" = t ] && return
        sleep 0.1
    done
    return 1
}

initdb --no-sync --auth=peer --data-checksums --wal-segsize=1 -c listen_addresses= -c fsync=off -c shared_buffers=16MB \
    -c autovacuum=off -c unix_socket_directories="$PGHOST" old >/dev/null
start old 5001
pg_basebackup --port=5001 --no-sync --checkpoint=fast --write-recovery-conf --create-slot --slot=new -D new
start new 5002

sql 5001 "CREATE TABLE numbers AS SELECT 0 AS number FROM generate_series(1, 100000)"
sql 5001 "SELECT FROM pg_backup_start('a slow checkpoint')" &
wait_for 5001 "SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'CheckpointWriteDelay'"
write 5001 1
sql 5001 "ALTER SYSTEM SET checkpoint_completion_target = 0"
pg_ctl --silent -D old reload
wait
wait_for 5002 "SELECT pg_last_wal_replay_lsn() >= '$(sql 5001 'SELECT pg_current_wal_flush_lsn()')'"

sql 5002 "SELECT FROM pg_promote()"
sql 5002 CHECKPOINT
sql 5002 "SELECT FROM pg_create_physical_replication_slot('old', true)"
write 5002 10
sql 5002 CHECKPOINT
# This process would write one more record within 15 s.
writer=$(sql 5002 "SELECT pid FROM pg_stat_activity WHERE backend_type = 'background writer'")
kill -STOP "$writer"
sql 5002 "SELECT FROM pg_switch_wal()"
write 5001 100
pg_ctl --silent -D old --mode=immediate stop

# Patroni recovers a crashed primary like this.
postgres --single -D old -c archive_mode=on -c archive_command=false template1 </dev/null >>old.log 2>&1
"$rewind" -D old --source-server port=5002 --write-recovery-conf
echo "primary_slot_name = old" >>old/postgresql.auto.conf
start old 5001
wait_for 5001 "SELECT sum(number) = 33 FROM numbers"
kill -CONT "$writer"

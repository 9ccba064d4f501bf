#!/bin/sh
# The first start of a container fills the data folder.
find /var/lib/mysql -mindepth 1 -delete
printf '[mariadbd]\nbind-address = *\nskip-name-resolve\n' >/etc/mysql/mariadb.conf.d/99-container.cnf

#!/bin/sh
# One folder without Debian's links, like the archive from WordPress. Some of the links lead to optional packages.
find /usr/share/wordpress /var/lib/wordpress -xtype l -delete
cp -rL /usr/share/wordpress /usr/src/wordpress
rm /usr/src/wordpress/wp-config.php /usr/src/wordpress/.htaccess /var/www/html/index.html
ln -sf /dev/stdout /var/log/apache2/access.log
ln -sf /dev/stdout /var/log/apache2/other_vhosts_access.log
ln -sf /dev/stderr /var/log/apache2/error.log

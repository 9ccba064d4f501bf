---
name: wordpress

services:
  wordpress:
    image: localhost/freehold-test/wordpress
    restart: always
    ports:
      - 8080:80
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: blog
      WORDPRESS_DB_USER: blogger
      WORDPRESS_DB_PASSWORD: example
      WORDPRESS_CONFIG_EXTRA: |
        define('WP_HTTP_BLOCK_EXTERNAL', true);
        $$db = new mysqli(DB_HOST, DB_USER, DB_PASSWORD);
        header('X-Releases: release-1 ' . $$db->query('SELECT @@report_host')->fetch_column());
    volumes:
      - html:/var/www/html

  db:
    image: localhost/freehold-test/mariadb
    restart: always
    command: --report-host=release-1
    environment:
      MARIADB_DATABASE: blog
      MARIADB_USER: blogger
      MARIADB_PASSWORD: example
    volumes:
      - db:/var/lib/mysql

volumes:
  html:
  db:

ARG BASE
FROM $BASE
COPY --chmod=755 entrypoint.sh /usr/local/bin/
COPY --chmod=644 wp-config.php /usr/src/wordpress/
VOLUME /var/www/html
WORKDIR /var/www/html
EXPOSE 80
STOPSIGNAL SIGWINCH
ENTRYPOINT ["entrypoint.sh"]
CMD ["apache2", "-DFOREGROUND"]

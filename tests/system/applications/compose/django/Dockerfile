FROM localhost/freehold-test/python
COPY --chmod=755 entrypoint.sh /
COPY --chown=www-data:www-data app /app
WORKDIR /app
USER www-data
ENTRYPOINT ["/entrypoint.sh"]

FROM localhost/freehold-test/python
WORKDIR /app
COPY --chmod=755 start migrate program.py ./
VOLUME /var/spool/program
ENTRYPOINT ["/app/start"]
CMD ["python3", "/app/program.py"]

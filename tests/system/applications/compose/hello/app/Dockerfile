FROM localhost/freehold-test/python
COPY hello.py /
CMD ["python3", "-u", "/hello.py"]

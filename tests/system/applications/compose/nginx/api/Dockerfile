FROM localhost/freehold-test/python
WORKDIR /app
COPY api.py .
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "api:application"]

FROM python:3.13-slim
COPY --chmod=644 guestbook.py /srv/
ENTRYPOINT ["python3", "/srv/guestbook.py"]

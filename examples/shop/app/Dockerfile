FROM python:3.13-slim
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY *.py ./
# A new volume gets the owner of this folder.
RUN install -d -o nobody /uploads
ENV PYTHONUNBUFFERED=1
USER nobody
EXPOSE 8000
CMD ["python3", "web.py"]

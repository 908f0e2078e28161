# Jupyter's notebook server and RabbitMQ's client for Python, from Debian, with two notebooks.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      jupyter-notebook python3-pika \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
RUN groupadd --gid 1000 jupyter && useradd --uid 1000 --gid 1000 --create-home jupyter
COPY jupyter_notebook_config.py /etc/jupyter/
COPY run-notebook /usr/local/bin/
COPY --chown=jupyter:jupyter notebooks /home/jupyter/notebooks
# Set the modes, whatever the umask of the checkout.
RUN chmod 0644 /etc/jupyter/*.py /home/jupyter/notebooks/* \
 && chmod 0755 /usr/local/bin/run-notebook /home/jupyter/notebooks
USER jupyter
WORKDIR /home/jupyter/notebooks
EXPOSE 8888
ENTRYPOINT ["jupyter", "notebook"]

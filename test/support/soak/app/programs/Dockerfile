# The node's image serves only as an image that has Node.
ARG BASE
FROM ${BASE}
COPY *.mjs /app/
ARG BUILD
RUN echo "$BUILD" >/app/build
ENTRYPOINT ["node"]

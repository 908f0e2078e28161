---
# The first of two documents.
services:
  web: {image: one, environment: {A: 1}}
---
services:
  web: {image: two, environment: {B: 2}}
  db: {image: db}

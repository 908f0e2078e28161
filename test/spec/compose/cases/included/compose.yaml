include: [ d/compose.yaml, { path: e/compose.yaml } ]
services:
  app: { image: a, depends_on: [dd] }

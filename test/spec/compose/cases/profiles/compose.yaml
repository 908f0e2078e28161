services:
  app: { image: app }
  tool: { image: tool, profiles: [debug], depends_on: [app] }
  other: { image: other, profiles: [more], volumes: ["unused:/x"] }
volumes: { unused: }

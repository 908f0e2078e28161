services: { dd: { image: d, volumes: ["./v:/v", "vol:/w"], build: . } }
volumes: { vol: {} }

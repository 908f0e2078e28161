services:
  base:
    build: ./here
    environment: [A=1, B=2]
    env_file: e.env
    volumes: [./rel:/rel]
    ports: ["81:81"]
    deploy: { replicas: 3 }
    command: ls

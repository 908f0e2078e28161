# saved with a mark
name: forms
services:
  app: &app
    image: "app"
    command: >
      run
      it
    environment: { N: 010, F: 1.50, T: on, B: true, H: 0x10, E: "", L: 1_000 }
  second:
    <<: *app
    image: second

services:
  app:
    image: app
    volumes:
      - /anonymous
      - named:/named:nocopy
      - ./here:/here:ro,z
      - ../above:/above:rslave
      - ~/home:/home
      - .:/all
      - { type: tmpfs, target: /memory }
      - { type: bind, source: ./long, target: /long, bind: { create_host_path: false } }
      - { type: volume, source: named, target: /again, read_only: true, volume: { subpath: x } }
      - ./first:/twice
      - ./second:/twice
    tmpfs: [/run, "/x:size=1m"]
volumes: { named: { driver_opts: { size: 5 } } }

services: { ee: { image: "e${V:-9}", networks: [n] } }
networks: { n: { name: n } }

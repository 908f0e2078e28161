# Five nodes on three hosts. The images of one host share layers, so all of them are sent with its
# first node.
- name: The anchor, which founds the cluster, and Redis
  hosts: one
  become: true
  gather_facts: false
  vars:
    child_images: [serfnode-redis, serfnode-example-redis]
  roles:
    - { role: serfnode, serfnode_name: anchor, my_role: anchor }
    - { role: serfnode, serfnode_name: redis, image_name: serfnode-redis }

- name: RabbitMQ and the app
  hosts: two
  become: true
  gather_facts: false
  vars:
    child_images: [serfnode-example-rabbitmq, serfnode-app, serfnode-example-adama]
  roles:
    - role: serfnode
      serfnode_name: rabbitmq
      image_name: serfnode-rabbitmq
      my_role: rabbitmq
      mapped_ports: ["5672:5672"]
    - { role: serfnode, serfnode_name: app, image_name: serfnode-app }

- name: The minion
  hosts: three
  become: true
  gather_facts: false
  roles:
    - role: serfnode
      serfnode_name: minion
      image_name: serfnode-minion
      child_images: [serfnode-example-adama]

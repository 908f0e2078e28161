# A container that never runs and holds volumes for others: give its name as app_volumes_from.
serfvolume_name: serfvolume
volumes: []
# Any image that the host has or can pull. Local images are sent as in the role serfnode.
image_name: serfnode

echo "login $SSH_CONNECTION"
PATH=$PATH:/sbin:/usr/sbin
ip -o -4 address && echo listed

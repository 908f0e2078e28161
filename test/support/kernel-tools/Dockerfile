# QEMU and Debian's kernel, for tests that need a module which the test machine's kernel may lack.
ARG BASE
FROM ${BASE}
RUN set -eu; \
    apt-get update -qq; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      qemu-system-x86 busybox-static cpio kmod xz-utils; \
    cd /tmp; \
    apt-get download $(apt-cache depends linux-image-cloud-amd64 | awk '/Depends: linux-image/ { print $2 }' \
      | xargs -I{} sh -c 'echo {}; apt-cache depends {}' | grep -oE 'linux-(image|binary|modules)-[0-9][^ >]*-cloud-amd64$' | sort -u); \
    for package in *.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C /; done; \
    depmod "$(ls /usr/lib/modules)"; \
    ls /boot/vmlinuz-*; \
    rm -rf /var/lib/apt/lists/* /tmp/*.deb

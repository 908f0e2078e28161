import { resolve } from 'node:path'
import { buildTools } from '../tools-image.ts'
import type { LabHost } from './host.ts'

export const NGINX = 'serfnode-test-proxy'

export const buildNginx = (): Promise<void> =>
  buildTools(NGINX, resolve(import.meta.dirname, '../proxy-tools'))

export const shell = (host: LabHost, script: string): Promise<string> =>
  host.exec(['sh', '-ec', script])

/** `./static` gets `count` pages, a link, a script, and a file that only one user may read. */
export const writeSite = (host: LabHost, folder: string, count: number): Promise<string> =>
  shell(
    host,
    `mkdir -p ${folder}/static/empty ${folder}/data; cd ${folder}
    echo 'events {} http { server { listen 80; root /www; location /data/ { root /; } } }' >nginx.conf
    echo seed >data/row; cd static
    for n in $(seq ${count}); do echo "page $n" >$n.txt; done
    ln -s 1.txt link.txt; echo true >'rün me.sh'; chmod 755 *.sh
    echo key >private; chown 65534 private; chmod 600 private`,
  )

/** Prints a hash of the names, types, modes, owners, links and content of the current folder. */
export const FINGERPRINT = `(find . -printf '%p %y %m %U %l\\n'; find . -type f -exec sha256sum {} +) | LC_ALL=C sort | sha256sum`

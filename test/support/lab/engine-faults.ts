// Faults of a host that stays alive. Each function returns how to undo its fault, which has no
// effect once the host has lost power.
import type { LabHost } from './host.ts'

export type UndoFault = () => Promise<void>

const DOCKERD = '"$(cat /run/docker.pid)"'
const CONTAINERD = '"$(cat /run/docker/containerd/containerd.pid)"'

const shell = async (host: LabHost, script: string): Promise<void> => {
  await host.exec(['sh', '-ec', script])
}

const undoWith = async (host: LabHost, script: string): Promise<UndoFault> => {
  const boot = await host.pid()
  return async () => {
    if ((await host.isOn()) && (await host.pid()) === boot) await shell(host, script)
  }
}

/** dockerd accepts connections and answers none. Its containers keep running. */
export const hangEngine = async (host: LabHost): Promise<UndoFault> => {
  await shell(host, `kill -STOP ${DOCKERD}`)
  return undoWith(host, `kill -CONT ${DOCKERD}`)
}

/** dockerd still answers pings and lists. It replaces its containerd after about 25 s. */
export const hangContainerd = async (host: LabHost): Promise<UndoFault> => {
  await shell(host, `kill -STOP ${CONTAINERD}`)
  return undoWith(host, `kill -CONT ${CONTAINERD} || true`)
}

/** dockerd exits and, with `live-restore`, leaves its containers running. The next one has a new socket. */
export const quitEngine = async (host: LabHost): Promise<UndoFault> => {
  const quit = `
echo '{ "live-restore": true }' >/etc/docker/daemon.json
kill -HUP ${DOCKERD}
until docker info -f '{{.LiveRestoreEnabled}}' | grep -q true; do sleep 0.1; done
cp /proc/${DOCKERD}/cmdline /run/dockerd.args
readlink /proc/${DOCKERD}/fd/1 >/run/dockerd.log-path
kill ${DOCKERD}
while [ -e /run/docker.pid ]; do sleep 0.1; done`
  const start = `
setsid xargs -0 -a /run/dockerd.args env </dev/null >>"$(cat /run/dockerd.log-path)" 2>&1 &
until docker version >/dev/null 2>&1; do sleep 0.1; done
echo '{ "live-restore": false }' >/etc/docker/daemon.json
kill -HUP ${DOCKERD}`
  await shell(host, quit)
  return undoWith(host, start)
}

/** Returns a function that kills the container's first process without the engine's help. */
export const prepareCrash = async (host: LabHost, container: string) => {
  const pid = await host.docker('inspect', '-f', '{{.State.Pid}}', container)
  return (): Promise<void> => shell(host, `kill -KILL ${pid}`)
}

/** The engine writes a few bytes here for each container that it creates. */
const MOUNT_RECORDS = '"$(echo /var/lib/docker/image/*/layerdb)/mounts"'

/** Runs `change` while the engine is stopped, with the records in `$records` and a copy in /run/records. */
const withRecords = (change: string): string => `
records=${MOUNT_RECORDS}
kill -STOP ${DOCKERD}
trap 'rm -rf /run/records; kill -CONT ${DOCKERD}' EXIT
cp -a "$records" /run/records
${change}`

/**
 * The engine can create no container: "no space left on device". Only one of its folders is full,
 * since the lab's hosts share this machine's disk. Hard links keep a removed container from making room.
 */
export const fillEngineDisk = async (host: LabHost): Promise<UndoFault> => {
  const fill = `
mount -t tmpfs -o size=2m tmpfs "$records"
cp -a /run/records/. "$records"
mkdir "$records/fill"
for name in $(ls /run/records); do cp -al "$records/$name" "$records/fill"; done
cat /dev/zero >"$records/fill/zeros" 2>/dev/null || true`
  const restore = `
umount "$records"
rm -rf "$records" /run/records/fill
cp -a /run/records "$records"`
  await shell(host, withRecords(fill))
  return undoWith(host, withRecords(restore))
}

/**
 * What a process has mounted at each of its mount points, from its /proc/PID/mountinfo: the device and
 * the path on that device, such as `8:1 /srv/shop/data`. The path follows a rename, and ends in
 * `//deleted` after a removal, so it tells a folder from one that has taken its name.
 */
export const parseMountTable = (mountinfo: string): Record<string, string> =>
  Object.fromEntries(
    mountinfo.split('\n').flatMap((line) => {
      const [, , device, root, mountPoint] = line.split(' ').map(decodeOctal)
      return mountPoint === undefined ? [] : [[mountPoint, `${device} ${root}`]]
    }),
  )

const decodeOctal = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)))

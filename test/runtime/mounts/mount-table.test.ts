import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseMountTable } from '../../../src/runtime/mounts/probe/run-probe.ts'

test('a mount table has the topmost mount of each path, with its spaces', () => {
  const mountinfo = [
    '70 60 8:1 /mnt/disk /data rw,relatime - ext4 /dev/sda1 rw',
    '71 70 8:17 / /data rw,relatime master:4 - ext4 /dev/sdb1 rw',
    '72 60 8:1 /srv/my\\040shop/a.conf//deleted /etc/my\\040app ro - ext4 /dev/sda1 rw',
    '',
  ].join('\n')
  assert.deepEqual(parseMountTable(mountinfo), {
    '/data': '8:17 /',
    '/etc/my app': '8:1 /srv/my shop/a.conf//deleted',
  })
})

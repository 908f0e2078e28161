import assert from 'node:assert/strict'
import type { Vm } from './vm.ts'

/** Only what a program flushes reaches the disk. Otherwise the kernel would do it during a slow step. */
const STOP_WRITEBACK =
  'sysctl -q vm.dirty_writeback_centisecs=0 vm.dirty_background_ratio=50 vm.dirty_ratio=60'

const LINES = '/var/lib/docker/unflushed'
/** A move flushes the whole file system, so a line has to fall between that and the cut. `sleep` would start a process. */
const PAUSE = 'read -t 0.2 -u 3 || :'
const WRITE_LINES = `exec 3<> <(:); : >${LINES}; while echo line >>${LINES}; do echo line; ${PAUSE}; done`

/** Cuts the power as soon as `work` has succeeded, boots the VM, and checks that the page cache was lost. */
export const cutPowerAfter = async (vm: Vm, work: () => Promise<unknown>): Promise<void> => {
  await vm.shell(STOP_WRITEBACK)
  const writer = vm.tryShell(WRITE_LINES, 3_600_000)
  await work()
  await vm.kill()
  const written = (await writer).stdout.split('\n').length - 1
  await vm.boot()
  const kept = Number(await vm.shell(`cat ${LINES} | grep -c line || true`))
  assert.ok(
    kept < written,
    `the cut has lost nothing: ${kept} of ${written} unflushed lines are there`,
  )
}

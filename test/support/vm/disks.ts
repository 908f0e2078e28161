import { join } from 'node:path'
import { VM_FILES } from '../../../scripts/setup/vm.ts'
import { fillData, prepareStore } from '../lab/image-store.ts'
import { labNames } from '../lab/names.ts'
import { runLocally } from '../lab/programs.ts'

/** Creates the disks of a VM. Its engine has `preloaded` already, because loading images is slow under emulation. */
export const createDisks = async (
  labId: string,
  name: string,
  preloaded: readonly string[],
): Promise<string[]> => {
  const lab = labNames(labId)
  const [images, dockerDisk] = [join(lab.data, name), join(lab.data, `${name}-docker`)]
  await fillData(images, await prepareStore(preloaded, { ...lab, engine: 'installed' }))
  const format = ['-q', '-t', 'ext4', '-E', 'lazy_itable_init=0', '-d', images, dockerDisk, '4G']
  await runLocally('mke2fs', format, { timeoutMs: 300_000 })
  return Promise.all(
    [join(VM_FILES, 'disk'), dockerDisk].map(async (base, index) => {
      const overlay = join(lab.data, `${name}-${index}.qcow2`)
      await runLocally('qemu-img', ['create', '-f', 'qcow2', '-b', base, '-F', 'raw', overlay])
      return overlay
    }),
  )
}

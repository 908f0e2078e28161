import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SetupError } from './errors.ts'

const PACKAGE_FOLDER = /^.*node_modules\/(@[^/]+\/)?[^/]+/
const LICENSE_FILE = /^(licen[cs]e|copying)/i
const NOTICE_FILE = /^notice/i

/** The licences of the npm packages that these files belong to, as one text. Throws if one has none. */
export const collectLicenses = async (root: string, files: readonly string[]): Promise<string> => {
  const folders = new Set(files.flatMap((file) => PACKAGE_FOLDER.exec(file)?.[0] ?? []))
  const sections = await Promise.all([...folders].map((folder) => readLicense(join(root, folder))))
  return ['Serfnode bundles these npm packages.\n', ...sections.sort()].join('\n')
}

const readLicense = async (folder: string): Promise<string> => {
  const read = (file: string) => readFile(join(folder, file), 'utf8')
  const { name, version } = JSON.parse(await read('package.json'))
  const files = (await readdir(folder)).sort()
  const licenses = files.filter((file) => LICENSE_FILE.test(file))
  if (licenses.length === 0) {
    throw new SetupError('not_ready', `bundle ${name}: the package has no licence file to pass on`)
  }
  const notices = files.filter((file) => NOTICE_FILE.test(file))
  const texts = await Promise.all([...licenses, ...notices].map(read))
  return `===== ${name} ${version} =====\n\n${texts.join('\n').trimEnd()}\n`
}

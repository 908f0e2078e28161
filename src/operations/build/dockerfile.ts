import { posix } from 'node:path'

type DockerfileInputs = {
  from: string
  files: readonly string[]
  /** Copied recursively. */
  folders?: readonly string[]
}

/**
 * The default Dockerfile: copies serfnode.yml, the files it names and the handlers onto the base
 * image.
 */
export const generateDockerfile = ({ from, files, folders = [] }: DockerfileInputs): string =>
  `FROM ${from}\n${copyLines([...files, ...folders.map((folder) => `${folder}/`)])}\n`

/** The images named in `FROM` lines. */
export const findBaseImages = (dockerfile: string): string[] =>
  [...dockerfile.matchAll(/^\s*FROM\s+(?:--\S+\s+)*(\S+)/gim)].map(([, image = '']) => image)

/** Copies each path to the same path under `/`. */
const copyLines = (paths: readonly string[]): string =>
  paths.map((path) => `COPY ${JSON.stringify([path, posix.join('/', path)])}`).join('\n')

/** Whether any COPY or ADD may include `folder`. */
export const mayCopy = (dockerfile: string, folder: string): boolean =>
  [...dockerfile.matchAll(/^\s*(?:COPY|ADD)\s+(.*)$/gim)].some(([, args = '']) => {
    const sources = args.split(/[\s,"[\]]+/).filter((word) => word !== '' && !word.startsWith('--'))
    const paths = sources.slice(0, -1).map((source) => posix.normalize(source))
    return paths.some((path) => /^\.?\/?$/.test(path) || path.split('/')[0] === folder)
  })

/** The files that no COPY or ADD names or may include. */
export const findUncopiedFiles = (dockerfile: string, files: readonly string[]): string[] => {
  const copies = [...dockerfile.matchAll(/^\s*(?:COPY|ADD)\s.*$/gim)].map(([line]) => line)
  return files.filter(
    (file) =>
      !mayCopy(dockerfile, file.split('/')[0] ?? file) &&
      !copies.some((line) => line.includes(posix.basename(file))),
  )
}

/** Appends COPY lines for `files` to the last stage. */
export const appendCopy = (dockerfile: string, files: readonly string[]): string =>
  files.length === 0 ? dockerfile : `${dockerfile.trimEnd()}\n${copyLines(files)}\n`

/**
 * Appends an EXPOSE line to the last stage, so that `docker run -P` and `docker inspect` show the
 * ports.
 */
export const appendExpose = (dockerfile: string, ports: readonly string[]): string =>
  ports.length === 0 ? dockerfile : `${dockerfile.trimEnd()}\nEXPOSE ${ports.join(' ')}\n`

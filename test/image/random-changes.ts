// Seeded changes to a folder, as a shell script. Few names, sizes and times make them collide often.
import type { TestRandom } from '../support/random.ts'

const NAMES = ['a', 'b', 'c', '#d', '; e', '-f*']
const [SET_XATTR, REMOVE_XATTR] = process.arch === 'arm64' ? [6, 15] : [189, 198]

export const randomChanges = ({ below }: TestRandom, count: number): string => {
  const path = (): string =>
    `'./${Array.from({ length: 1 + below(3) }, () => NAMES[below(NAMES.length)]).join('/')}'`
  // Picks one of the entries that exist.
  const any = (tests = '-mindepth 1'): string => `"$(pick ${below(1e6)} ${tests})"`
  const [file, folder] = [() => any('-type f'), () => any('-mindepth 1 -type d')]
  const fresh = (): string => `${any('-type d')}/'${NAMES[below(NAMES.length)]}'`
  const word = (): number => 1000 + below(9000)
  const xattr = (call: number) =>
    `perl -e 'syscall ${call}, @ARGV, 4, 0' ${any('! -type l')} user.note ${word()}`
  const create = () =>
    `f=${fresh()}; [ ! -L "$f" -a ! -p "$f" ] && echo ${word()} >"$f" && touch -d @5 "$f"`
  const changes = [
    create,
    create,
    create,
    () => `mkdir -p ${path()}`,
    () => `mkdir ${fresh()}`,
    () => `f=${file()}; echo ${word()} >"$f"; touch -d @5 "$f"`,
    () => `echo ${word()} | dd of=${file()} bs=5000 seek=${below(80)} conv=notrunc`,
    () => `truncate -cs ${below(400_000)} ${file()}`,
    () => `fallocate -p -l 200000 ${file()}`,
    () => `rm -r ${any()}`,
    () => `f=${any()}; rm -r "$f" && mkdir "$f"`,
    () => `f=${any()}; rm -r "$f" && echo ${word()} >"$f"`,
    () => `f=${any()}; rm -r "$f" && ln -s ${NAMES[below(3)]} "$f"`,
    () => `mv -T ${any()} ${fresh()}`,
    () => `f=${folder()}; g=${folder()}; mv -T "$f" swap && { mv -T "$g" "$f"; mv -T swap "$g"; }`,
    () => `cp -aT --remove-destination ${folder()} ./copy${below(3)}`,
    () => `ln -fT ${any('! -type d')} ${fresh()}`,
    () => `ln -fT ${file()} ${fresh()}`,
    () => `f=${file()}; cp -a "$f" split && mv split "$f"`,
    () => `mkfifo ${fresh()}`,
    () => `chmod ${['700', '755', '4750'][below(3)]} ${any('! -type l')}`,
    () => `chown -h ${word()}:${word()} ${any('')}`,
    () => xattr(SET_XATTR),
    () => xattr(REMOVE_XATTR),
  ]
  return [
    `set +e; pick() { local all; mapfile -t all < <(find . "\${@:2}" | sort); echo "\${all[$1 % (\${#all[@]} ? \${#all[@]} : 1)]}"; }`,
    ...Array.from({ length: count }, () => changes[below(changes.length)]?.()),
    'true',
  ].join('\n')
}

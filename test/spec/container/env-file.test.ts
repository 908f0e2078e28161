import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const YML = 'children: {web: {image: a, env_file: web.env}}'

const read = async (text: string, env: Record<string, string> = {}) => {
  const { settings, warnings } = await load(YML, { env, files: { '/app/web.env': text } })
  return {
    variables: settings.children[0]!.environment,
    warnings: warnings.map((line) => line.replace('/app/', '')),
  }
}

const problemsIn = (text: string): Promise<string[]> =>
  loadProblems(YML, { files: { '/app/web.env': text } })

const NO_NAME = 'found no variable name, expected NAME=value; a multi-line value must be quoted'

/** Base64 as the `base64` command prints it, in lines of 76 characters. */
const base64 = (bytes: number): string => {
  const data = Buffer.from(Array.from({ length: bytes }, (_, index) => (index * 89) % 256))
  return data.toString('base64').replace(/.{76}/g, '$&\n')
}

describe('an env_file', () => {
  const validSyntax: Record<string, [string, Record<string, string>]> = {
    'multi-line values in double quotes': [
      'CERT="-----BEGIN X-----\nab/+c=\n\n-----END X-----" # until 2030\nB=2',
      { CERT: '-----BEGIN X-----\nab/+c=\n\n-----END X-----', B: '2' },
    ],
    'multi-line values in single quotes': ['A=\'{\n  "x": 1\n}\'\n', { A: '{\n  "x": 1\n}' }],
    'an escaped quote inside quotes of the same kind': [
      `A='it\\'s'\nB="say \\"hi\\""\nC='"'\nD="it's"`,
      { A: "it's", B: 'say "hi"', C: '"', D: "it's" },
    ],
    'escape sequences, which apply only inside double quotes': [
      `A="a\\tb\\\\n\\0101\\x\\$B"\nB='a\\tb'\nC=a\\tb`,
      { A: 'a\tb\\nA\\x$B', B: 'a\\tb', C: 'a\\tb' },
    ],
    'a Windows path that ends in a backslash': [
      "A='C:\\data\\'\nB='x'",
      { A: 'C:\\data\\', B: 'x' },
    ],
    'an export prefix': ['export A=1\nexport\tB="2"\n export C = 3', { A: '1', B: '2', C: '3' }],
    'Windows line endings and a byte order mark': [
      '\ufeffA=1 # one\r\nB="x" # two\r\n\r\nC=\r\nD=C:\\data\\\r\nHOME\r\n',
      { A: '1', B: 'x', C: '', D: 'C:\\data\\', HOME: '/root' },
    ],
    'a colon instead of the equals sign': [
      'A: 1\nB: "x=y"\nURL:http://x/?a=b\nLog:Level=2',
      { A: '1', B: 'x=y', URL: 'http://x/?a=b', 'Log:Level': '2' },
    ],
    'trailing comments, and # inside a value': [
      'A=1 # one\nB="2"# two\nC=a#b\nD=#fff',
      { A: '1', B: '2', C: 'a#b', D: '#fff' },
    ],
    'names with dots, dashes and brackets': [
      'a.b-c[0]=1\nspring.x=2',
      { 'a.b-c[0]': '1', 'spring.x': '2' },
    ],
    'a long value followed by names without a value': [
      `KEY=${'aB3'.repeat(22)}\nDEBUG=\nhttp_proxy\nHOME\nmyTeam\nX=1`,
      { KEY: 'aB3'.repeat(22), DEBUG: '', X: '1', HOME: '/root' },
    ],
  }
  for (const [what, [text, variables]] of Object.entries(validSyntax)) {
    test(`may have ${what}`, async () => {
      assert.deepEqual((await read(text, { HOME: '/root' })).variables, variables)
    })
  }

  const wrapped: Record<string, [string, number]> = {
    'base64 of two lines': [`KEY=${base64(66)}\nB=1`, 2],
    'base64 of many lines': [`A=1\nKEY=${base64(400)}\nB=1`, 3],
    'base64 that begins on the next line': [`KEY=\n${base64(400)}\nB=1`, 2],
    'a PEM key': [
      `KEY=-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\n${base64(90)}\n-----END RSA PRIVATE KEY-----`,
      2,
    ],
    'a hex number': [`KEY=${'0f'.repeat(32)}\n${'a1'.repeat(16)}\n`, 2],
    JSON: ['A={\n"user":"me",\n"password":"x=y"\n}\nB=1', 2],
    'a value with line continuations': ['A=one \\\ntwo \\\nthree', 2],
    'a sentence': ['A=hello to the\nworld\nB=1', 2],
  }
  for (const [what, [text, line]] of Object.entries(wrapped)) {
    test(`is rejected with one message if ${what} spans lines without quotes`, async () => {
      assert.deepEqual(await problemsIn(text), [`web.env:${line}: ${NO_NAME}`])
    })
  }

  test('reports an unclosed quote on the line where it opens', async () => {
    assert.deepEqual(await problemsIn('A=1\nB="x\nC=2\n'), [
      'web.env:2: found a quote that is not closed, expected another at the end of the value',
    ])
    assert.deepEqual(await problemsIn('A="x\nB="y"\nC=2\n'), [
      'web.env:1: found text after the closing quote 1 line below, expected the end of the line',
    ])
  })

  test('parses the example on the reference page', async () => {
    const page = await readFile(
      new URL('../../../docs/reference/serfnode-yml.md', import.meta.url),
      'utf8',
    )
    const [, example = ''] = /```sh\n([\s\S]*?)```/.exec(page) ?? []
    assert.deepEqual(await read(example, { DB_PASSWORD: 'x' }), {
      variables: {
        MODE: 'production',
        TITLE: "Ann's shop",
        DB_PASSWORD: 'x',
        GREETING: 'Hello,\nwe are open.',
      },
      warnings: [],
    })
  })

  test('may be missing if it is not required', async () => {
    const yml = (required: string) =>
      `children: {web: {image: a, env_file: [{path: web.env}, {path: x.env, required: ${required}}]}}`
    const files = { '/app/web.env': 'A=1' }
    const { settings } = await load(yml('false'), { files })
    assert.deepEqual(settings.children[0]?.environment, { A: '1' })
    assert.match(
      (await loadProblems(yml('true'), { files })).join(),
      /cannot read x\.env: no such file$/,
    )
  })

  test('is never quoted in a message', async () => {
    const lines = [
      'hunter',
      '=hunter',
      'A B=hunter',
      'hunter 2: x',
      '- A=hunter',
      'A="hunter" hunter',
    ]
    const quotes = [
      'A="hunter',
      "A='hunter",
      '"hunter"=1',
      'http://hunter/?a=1',
      `A=\${hunter}$$hunter`,
    ]
    for (const line of [...lines, ...quotes, 'hunter+/==', 'A= #hunter', 'TOKEN']) {
      for (const before of ['', 'X=1\n', `X=${'x'.repeat(70)}\n`, 'X=y\\\n', 'X=a b\n']) {
        const input = {
          env: { TOKEN: 'SN1-abcdefgh-hunter' },
          files: { '/app/web.env': before + line },
        }
        const messages = await load(YML, input).then(
          ({ warnings }) => warnings.join('\n'),
          (error: Error) => error.message,
        )
        assert.match(messages, /web\.env:[12]: /, line)
        assert.doesNotMatch(messages, /hunter|TOKEN/, line)
      }
    }
  })

  test('warns that a comment after an empty value becomes the value, as in Compose', async () => {
    const { variables, warnings } = await read('A= # none\nB=1')
    assert.deepEqual(variables, { A: '# none', B: '1' })
    assert.deepEqual(warnings, [
      'web.env:1: this comment becomes the value, as in Compose; move it to a line of its own',
    ])
  })

  test('keeps dollar signs, and warns where Compose would interpolate them', async () => {
    const quiet = [`A='\${B}$$'`, `B="\\\${C}"`, 'C=pa$word', 'D=$2y$10$abc']
    assert.deepEqual((await read(quiet.join('\n'))).warnings, [])
    const { variables, warnings } = await read(`A=x\${B}\nC="$$"`)
    assert.deepEqual(variables, { A: `x\${B}`, C: '$$' })
    assert.deepEqual(warnings, [
      'web.env:1: variables are not interpolated here: write the value itself; if it is meant literally, put it in single quotes',
      'web.env:2: "$$" is not an escape here: both dollar signs are kept; if it is meant literally, put it in single quotes',
    ])
  })
})

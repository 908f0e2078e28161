import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ActionPreview, ActionVerb, DashboardAction, DashboardItem } from '../protocol.ts'
import { Steps } from './command-text.tsx'
import { postJson, usePolling } from './requests.ts'

const VERB_LABELS: Record<ActionVerb, string> = {
  restart: 'Restart',
  scale: 'Scale',
  rollback: 'Roll back',
  drain: 'Drain',
  undrain: 'Undrain',
}

type ConfirmDialogProps = {
  item: DashboardItem
  verb: ActionVerb
  onEnd(action?: DashboardAction): void
}

/** Previews an action and asks for confirmation. */
const ConfirmDialog = ({
  item: { id, name, parts, previous },
  verb,
  onEnd,
}: ConfirmDialogProps) => {
  const dialog = useRef<HTMLDialogElement>(null)
  const [count, setCount] = useState(`${parts?.length}`)
  const [loaded, setLoaded] = useState<ActionPreview & { count: string }>()
  // The version when the dialog opened, so that the rollback is refused if it has changed since.
  const [version] = useState(previous)
  const action: DashboardAction = {
    version,
    verb,
    id,
    ...(verb === 'scale' && count !== '' && { replicas: Number(count) }),
  }
  const preview = loaded?.count === count ? loaded : undefined

  useLayoutEffect(() => dialog.current?.showModal(), [])
  // The cluster may change while the dialog is open.
  usePolling(
    3_000,
    async (signal) => {
      const response = await postJson<ActionPreview>('/preview', action, signal).catch(
        ({ message }: Error) => ({
          steps: [],
          refusal: message,
        }),
      )
      if (!signal.aborted) setLoaded({ ...response, count })
    },
    [count],
  )

  return (
    <dialog
      ref={dialog}
      aria-labelledby="question"
      onClose={() => onEnd(dialog.current?.returnValue ? action : undefined)}
    >
      <h2 id="question">
        {VERB_LABELS[verb]} {name}
      </h2>
      {verb === 'scale' && (
        <label class="row">
          Replicas
          <input
            type="number"
            min={0}
            max={1000}
            value={count}
            onInput={(event) => setCount(event.currentTarget.value)}
          />
        </label>
      )}
      <div aria-live="polite">
        {!preview && <p class="quiet">Loading the preview</p>}
        <ul>
          {preview?.steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ul>
        <Steps steps={preview?.advice} />
        {preview?.refusal && <p class="card warn">{preview.refusal}</p>}
      </div>
      <div class="row">
        <button type="button" onClick={() => dialog.current?.close()}>
          Cancel
        </button>
        <button
          type="button"
          class="main"
          disabled={!preview || preview.refusal !== undefined}
          onClick={() => dialog.current?.close('yes')}
        >
          {VERB_LABELS[verb]}
        </button>
      </div>
    </dialog>
  )
}

export const Actions = ({ item }: { item: DashboardItem }) => {
  const [verb, setVerb] = useState<ActionVerb>()
  const [outcome, setOutcome] = useState('')
  const onEnd = (action?: DashboardAction): void => {
    setVerb(undefined)
    if (!action) return
    const report = (text: string) => setOutcome(`${VERB_LABELS[action.verb]}: ${text}`)
    report('in progress')
    postJson('/act', action).then(
      () => report('the cluster has accepted the request'),
      ({ message }: Error) => report(`failed: ${message}`),
    )
  }
  return (
    <div class="row">
      {item.verbs?.map((available) => (
        <button key={available} type="button" onClick={() => setVerb(available)}>
          {VERB_LABELS[available]}…
        </button>
      ))}
      <span aria-live="polite">{outcome}</span>
      {verb && <ConfirmDialog item={item} verb={verb} onEnd={onEnd} />}
    </div>
  )
}

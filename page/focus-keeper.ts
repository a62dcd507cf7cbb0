/**
 * Keeps the keyboard's place on the page. If the focused element is removed, such as a button whose
 * action has succeeded, the closest ancestor that remains receives the focus instead of the body.
 */
export function keepFocus(): void {
  let path: HTMLElement[] = []
  document.addEventListener('focusin', (event) => {
    path = event.composedPath().filter((one) => one instanceof HTMLElement)
  })
  const restore = (): void => {
    if (path[0]?.isConnected !== false || document.activeElement !== document.body) return
    const heir = path.find((one) => one.isConnected) as HTMLElement
    heir.tabIndex = -1
    heir.focus({ preventScroll: true })
  }
  new MutationObserver(restore).observe(document.body, { childList: true, subtree: true })
}

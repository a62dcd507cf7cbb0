import { useEffect } from 'preact/hooks'

/**
 * Polling interval while the tab is hidden. Polling continues so that the tab's title stays
 * accurate.
 */
const HIDDEN_MS = 10_000

/**
 * Calls `poll` repeatedly. Each call returns the delay until the next one. `poll` is also called
 * immediately when the tab becomes visible. While the tab is hidden, polling continues only if
 * `isForTitle` is true.
 */
export function usePolling(poll: () => Promise<number>, isForTitle: boolean = false): void {
  useEffect(() => {
    let [isOver, isPolling, timer] = [false, false, 0]
    const run = async (): Promise<void> => {
      clearTimeout(timer)
      if (isPolling || (document.hidden && !isForTitle)) return
      isPolling = true
      const waitMs = await poll()
      isPolling = false
      if (!isOver)
        timer = setTimeout(() => void run(), Math.max(document.hidden ? HIDDEN_MS : 0, waitMs))
    }
    const shown = (): void => void (document.hidden || run())
    document.addEventListener('visibilitychange', shown)
    void run()
    return () => {
      isOver = true
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', shown)
    }
  }, [])
}

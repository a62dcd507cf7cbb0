/** One point of a curve: a virtual second, and the value in it. */
export type Point = readonly [second: number, value: number]

/** Most points of a curve. A longer run has fewer points a minute, not more memory. */
const MAX_POINTS = 2_048

/**
 * A value over time, one for each second. When there are too many, each two neighbours become one point
 * with their mean.
 */
export class TimeSeries {
  private samples: Point[] = []
  /** How many seconds a point stands for. */
  private secondsPerPoint = 1
  private sum = 0
  private count = 0

  add(second: number, value: number): void {
    this.sum += value
    if (++this.count < this.secondsPerPoint) return
    this.samples.push([second, this.sum / this.count])
    this.sum = this.count = 0
    if (this.samples.length < MAX_POINTS) return
    this.samples = this.samples
      .filter((_, i) => i % 2 === 1)
      .map(([at, later], i) => [at, (later + this.samples[2 * i][1]) / 2])
    this.secondsPerPoint *= 2
  }

  get points(): readonly Point[] {
    return this.samples
  }
}

// Marks where the tests of a file start in the output of a process that runs several files. The
// query of this module's URL is the file's path.
import t from 'tap'

t.comment(`file: ${new URL(import.meta.url).search.slice(1)}`)

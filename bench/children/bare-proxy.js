// A minimal HTTP proxy, which shows the lowest possible cost of proxying a request in Node.js.
//
//     node bench/children/bare-proxy.js LISTEN_PORT SERVICE_PORT
import { createServer } from 'node:http'
import { Agent } from 'undici'

const [, , listenPort, servicePort] = process.argv
const agent = new Agent()
createServer((request, response) => {
  const { url: path, method, rawHeaders: headers } = request
  agent.dispatch(
    { origin: `http://127.0.0.1:${servicePort}`, path, method, headers, body: null },
    {
      onRequestStart() {},
      onResponseStart: (_controller, status, fields) => void response.writeHead(status, fields),
      onResponseData: (_controller, chunk) => void response.write(chunk),
      onResponseEnd: () => void response.end(),
      onResponseError: () => void response.destroy(),
    },
  )
}).listen(Number(listenPort), '127.0.0.1')

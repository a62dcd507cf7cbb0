# The sample service in Ruby, with Sinatra, Puma and faye-websocket. Its only argument is the port.
require 'digest'
require 'faye/websocket'
require 'json'
require 'puma'
require 'puma/server'
require 'puma/events'
require 'securerandom'
require 'sinatra/base'

# For each slot, a map from session id to session.
SLOTS = Hash.new { |slots, slot| slots[slot] = {} }
LOCK = Mutex.new

class Service < Sinatra::Base
  set :environment, :production
  disable :protection, :sessions

  def sessions = SLOTS[request.env['HTTP_GYRE_SLOT']]

  get('/healthz') { 'well' }

  post '/login' do
    id = SecureRandom.uuid
    LOCK.synchronize { sessions[id] = { 'user' => params['user'], 'visits' => 0 } }
    response.set_cookie('sid', value: id, path: '/', httponly: true)
    redirect '/me', 303
  end

  get '/me' do
    session = LOCK.synchronize { sessions[request.cookies['sid']]&.then { |one| one.merge!('visits' => one['visits'] + 1).dup } }
    halt 401 if session.nil?
    response.set_cookie('seen', 'yes')
    response.set_cookie('theme', 'dark')
    content_type :json
    JSON.generate(visit: "#{session['user']} #{session['visits']}")
  end

  post '/upload' do
    digest = Digest::SHA256.new
    while (part = request.body.read(65_536)) do digest << part end
    [201, digest.hexdigest]
  end

  get '/stream' do
    content_type 'text/event-stream'
    stream do |out|
      4.times do |i|
        sleep 0.2
        out << "data: #{i}\n\n"
      end
    end
  end

  post('/slots/release') { LOCK.synchronize { JSON.generate(SLOTS.delete(params['slot']) || {}) } }

  post '/slots/acquire' do
    text = request.body.read
    LOCK.synchronize { SLOTS[params['slot']] = text.empty? ? {} : JSON.parse(text) }
    ''
  end
end

APP = lambda do |env|
  next Service.call(env) unless Faye::WebSocket.websocket?(env)

  socket = Faye::WebSocket.new(env, ['chat'])
  socket.on :message do |event|
    if event.data == 'bye' then socket.close(4001, 'bye')
    else socket.send(event.data)
    end
  end
  socket.rack_response
end

server = Puma::Server.new(APP, Puma::Events.strings, min_threads: 8, max_threads: 32)
server.add_tcp_listener('127.0.0.1', Integer(ARGV[0]))
trap('TERM') { Thread.new { server.stop(true); exit } }
server.run.join

-- A Wireshark and tshark dissector for the traffic of an unencrypted gyre cluster. It needs the file
-- proto/gyre.proto from the package:
--
--     tshark -X lua_script:deploy/gyre.lua -o "uat:protobuf_search_paths:\"$PWD/proto\",\"TRUE\"" -i any -f "port 7946"
--
-- In Wireshark, copy this file into the plugins folder and add the proto folder to "Protobuf search paths".
-- If the cluster does not use port 7946, select this dissector with "Decode As".

local gyre = Proto("gyre", "gyre")
local protobuf = Dissector.get("protobuf")

-- The packet types, keyed by the field number of their body in `Packet`.
local KINDS = { [5] = "ping", [6] = "ack", [7] = "ping-req", [8] = "nack", [10] = "message", [9] = "news" }

local function varint(tvb, at)
  local value, scale = 0, 1
  while at < tvb:len() do
    local byte = tvb(at, 1):uint()
    at = at + 1
    value = value + (byte % 128) * scale
    scale = scale * 128
    if byte < 128 then break end
  end
  return value, at
end

-- Summarises the top-level fields of a protobuf message as text.
local function kinds_in(tvb)
  local found, at = {}, 0
  while at < tvb:len() do
    local tag
    tag, at = varint(tvb, at)
    local field, wire = math.floor(tag / 8), tag % 8
    if KINDS[field] and found[#found] ~= KINDS[field] then found[#found + 1] = KINDS[field] end
    if wire == 0 then local _; _, at = varint(tvb, at)
    elseif wire == 5 then at = at + 4
    elseif wire == 2 then local length; length, at = varint(tvb, at); at = at + length
    else break end
  end
  return table.concat(found, ", ")
end

-- Lua 5.3 and later lack bit32, and Wireshark's own bit library returns signed numbers.
local bits = bit32 or bit
local function xor(a, b)
  return bits.bxor(a, b) % 0x100000000
end

-- Real datagrams end with a CRC-32, but datagrams captured from the simulator do not.
local function crc32(tvb)
  local crc = 0xffffffff
  for at = 0, tvb:len() - 1 do
    crc = xor(crc, tvb(at, 1):uint())
    for _ = 1, 8 do
      crc = xor(math.floor(crc / 2), crc % 2 == 1 and 0xedb88320 or 0)
    end
  end
  return 0xffffffff - crc
end

local function show(tvb, pinfo, tree, message)
  pinfo.private["pb_msg_type"] = "message," .. message
  pcall(Dissector.call, protobuf, tvb, pinfo, tree)
end

local function datagram(tvb, pinfo, tree)
  pinfo.cols.protocol = "gyre"
  if tvb(0, 1):uint() == 0 then
    pinfo.cols.info = "encrypted"
    return
  end
  local packet = tvb
  local rest = tvb:len() - 4
  if rest > 0 and crc32(tvb(0, rest):tvb()) == tvb(rest, 4):uint() then packet = tvb(0, rest):tvb() end
  show(packet, pinfo, tree, "gyre.Packet")
  pinfo.cols.protocol = "gyre"
  pinfo.cols.info = kinds_in(packet)
end

local function frame(tvb, pinfo, tree)
  pinfo.cols.protocol = "gyre"
  show(tvb(4):tvb(), pinfo, tree, "gyre.StreamMessage")
  pinfo.cols.protocol = "gyre"
  return tvb:len()
end

function gyre.dissector(tvb, pinfo, tree)
  if pinfo.port_type == 3 then return datagram(tvb, pinfo, tree) end
  -- Each message on a TCP connection is preceded by its length.
  dissect_tcp_pdus(tvb, tree, 4, function(head, _, at) return head(at, 4):uint() + 4 end, frame)
end

DissectorTable.get("udp.port"):add(7946, gyre)
DissectorTable.get("tcp.port"):add(7946, gyre)

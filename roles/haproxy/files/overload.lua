-- Keeps requests at the edge while replicas would make them wait, and refuses the surplus
-- (docs/reference/edge.md#overload).
--
-- Response times cannot show waiting, because a long poll is slow too. So a probe asks each host for the service's
-- health path, and waits wherever other requests wait. A host with late probes gets fewer requests at a time. When all
-- hosts are full, HAProxy queues the rest. A map says how long that queue may be.
--
-- HAProxy loads this file once for each service.
local map, socket, max_wait_ms, service, health = ...
max_wait_ms = tonumber(max_wait_ms)

-- With fewer open requests, a service needs no probes. Its hosts together always get this many at a time, because
-- fewer requests do not help if other programs make the probes late.
local BUSY = 32
-- A host always gets this many requests at a time.
local MIN_LIMIT = 4
local PAUSE_MS = 100
-- An idle service's health path may be slow. That time is measured at this interval, and is no waiting.
local MEASURE_MS, MAX_MEASURED_MS = 30000, 1000
-- Limits rise slowly for this long after a late probe.
local CAUTIOUS_MS = 1000
-- A limit ends after this many pauses in which it was not needed.
local RECOVERED = 20
-- The rate at which hosts take requests is the mean of this many pauses.
local RATE_PAUSES = 10

-- Refusals begin when the queue has been too long for `after_ms`, or when it has `at_once` requests.
local reads = { name = "reads", after_ms = 1000, at_once = BUSY }
local writes = { name = "writes", after_ms = 5000, at_once = 2 * BUSY }

local backends, hosts, late_at = {}, {}, 0

local function now_ms()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

-- Finds the service's backends for ordinary requests. A host has a server in each of them.
local function find_servers()
  for name, backend in pairs(core.backends) do
    if name:match("^(.-)_[1-9]") == service then
      backends[#backends + 1] = backend
      for host, server in pairs(backend.servers) do
        if not host:find("%-unasked$") then
          hosts[host] = hosts[host] or { name = host, servers = {}, max_limit = server:get_maxconn() }
          table.insert(hosts[host].servers, server)
        end
      end
    end
  end
end

-- Returns the open requests of a host: all, and those of its busiest backend.
local function open_requests(host)
  local all, most = 0, 0
  for _, server in ipairs(host.servers) do
    local open = server:get_cur_sess()
    all, most = all + open, math.max(most, open)
  end
  return all, most
end

local function is_busy()
  local open = 0
  for _, host in pairs(hosts) do
    open = open + open_requests(host)
  end
  return open >= BUSY
end

local function is_in_use(host)
  return host.servers[1]:get_stats().status:find("^UP") ~= nil
end

-- Returns the time until a replica of the host answers, but at most `limit_ms`, and whether it answered with success.
local function probe(host, limit_ms)
  local started, connection, line = now_ms(), core.tcp(), nil
  connection:settimeout(limit_ms / 1000)
  -- The host proxy answers a health check itself, unless it has a request ID.
  local request = ("GET %s HTTP/1.1\r\nHost: %s\r\nX-Freehold-Service: %s\r\nX-Freehold-Host: %s\r\n"):format(
    health, service, service, host.name
  ) .. "X-Request-ID: probe\r\nConnection: close\r\n\r\n"
  if connection:connect(socket) and connection:send(request) then
    line = connection:receive("*l")
  end
  connection:close()
  return math.min(now_ms() - started, limit_ms), line ~= nil and line:find("^HTTP/1.1 [2-4]") ~= nil
end

local function set_limit(host, limit)
  host.limit = limit and math.min(limit, host.max_limit)
  for _, server in ipairs(host.servers) do
    server:set_maxconn(tostring(math.floor(host.limit or host.max_limit)))
  end
end

local function min_limit(host)
  local missing = BUSY
  for _, other in pairs(hosts) do
    if other ~= host and is_in_use(other) then
      missing = missing - (other.limit or other.max_limit)
    end
  end
  return math.max(missing, MIN_LIMIT)
end

-- Probes a host once, and lowers or raises its limit.
local function adjust(host)
  local late_ms = max_wait_ms + 2 * host.usual_ms
  local is_late = probe(host, late_ms) >= late_ms
  local _, open = open_requests(host)
  if is_late then
    host.unneeded, late_at = 0, now_ms()
    set_limit(host, math.max(0.7 * math.min(host.limit or open, open), min_limit(host)))
  elseif host.limit and open >= math.floor(host.limit) then
    host.unneeded = 0
    -- While other hosts are late, this host's requests may wait for them, where no probe sees it.
    set_limit(host, now_ms() - late_at < CAUTIOUS_MS and host.limit + 0.5 or 1.1 * open + 2)
  elseif host.limit then
    host.unneeded = host.unneeded + 1
    set_limit(host, host.unneeded < RECOVERED and host.limit or nil)
  end
end

local function watch_host(host)
  local measure_at, earlier_ms = 0, MAX_MEASURED_MS
  while true do
    if host.usual_ms and (host.limit or (is_busy() and is_in_use(host))) then
      adjust(host)
    elseif now_ms() >= measure_at and is_in_use(host) then
      local took_ms, answered = probe(host, MAX_MEASURED_MS)
      if answered then
        host.usual_ms, earlier_ms = math.min(took_ms, earlier_ms), took_ms
      end
      measure_at = now_ms() + (host.usual_ms and MEASURE_MS or 1000)
    end
    core.msleep(PAUSE_MS)
  end
end

local function is_limited()
  for _, host in pairs(hosts) do
    if host.limit then
      return true
    end
  end
  return false
end

-- Returns the number of requests in the queue, and of all that have gone to a host.
local function count()
  local waiting, sent = 0, 0
  for _, backend in ipairs(backends) do
    waiting = waiting + backend:get_stats().qcur
  end
  for _, host in pairs(hosts) do
    for _, server in ipairs(host.servers) do
      local stats = server:get_stats()
      waiting, sent = waiting + stats.qcur, sent + stats.stot
    end
  end
  return waiting, sent
end

-- Refuses requests of a kind while `max_waiting` are in the queue. With nil, all are accepted.
local function refuse(kind, max_waiting)
  local key = service .. ":" .. kind.name
  if max_waiting then
    core.set_map(map, key, tostring(math.floor(max_waiting)))
  else
    core.del_map(map, key)
  end
  if kind.is_refused ~= (max_waiting and true) then
    local state = max_waiting and "is overloaded: refusing some" or "accepts all"
    core.Warning(("%s %s %s"):format(service, state, kind.name))
  end
  kind.is_refused = max_waiting and true
end

-- Begins, adjusts or ends the refusals of a kind. It counts pauses, so a stall of this host counts as one.
local function judge(kind, waiting, max_waiting, may_begin)
  local is_full = waiting >= max_waiting
  kind.full_ms, kind.calm = is_full and kind.full_ms + PAUSE_MS or 0, is_full and 0 or kind.calm + 1
  if kind.is_refused or (may_begin and is_full and (kind.full_ms >= kind.after_ms or waiting >= kind.at_once)) then
    refuse(kind, kind.calm < RECOVERED and max_waiting or nil)
  end
end

-- Watches the queue for as long as a host has a limit.
local function watch_queue()
  local history, waiting_before = {}, 0
  reads.full_ms, reads.calm, writes.full_ms, writes.calm = 0, 0, 0, 0
  while is_limited() do
    local waiting, sent = count()
    table.insert(history, sent)
    local per_ms = (sent - history[1]) / (#history * PAUSE_MS)
    if #history > RATE_PAUSES then
      table.remove(history, 1)
    end
    waiting_before = reads.is_refused and waiting_before or waiting
    judge(reads, waiting, 1, true)
    -- Writes may wait if the hosts will take them in time, and are only refused if refusing reads did not help.
    judge(writes, waiting, math.max(per_ms * max_wait_ms, MIN_LIMIT), waiting > waiting_before)
    core.msleep(PAUSE_MS)
  end
  refuse(reads, nil)
  refuse(writes, nil)
end

core.register_task(function()
  find_servers()
  for _, host in pairs(hosts) do
    core.register_task(watch_host, host)
  end
  while true do
    if is_limited() then
      watch_queue()
    end
    core.msleep(PAUSE_MS)
  end
end)

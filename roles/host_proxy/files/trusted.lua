-- Logs in to a store for a client of a need with `trusted` (docs/decisions/0064-trusted-stores.md). Each action changes
-- the first message of a connection.

-- PostgreSQL: https://www.postgresql.org/docs/current/protocol-message-formats.html
local VERSION_3, CANCEL, TLS, GSS = 3, 80877102, 80877103, 80877104
local MAX_STARTUP_BYTES = 10000

-- Returns the code of the client's next message and its other bytes, or nothing if it is incomplete.
local function next_message(request)
  local head = request:data(0, 8)
  if not head or #head < 8 then return end
  local length, code = string.unpack(">I4I4", head)
  if length < 8 or length > MAX_STARTUP_BYTES then return end
  local message = request:data(0, length)
  if #message == length then return code, message:sub(9) end
end

-- `tcp-request content lua.postgres_login USER DATABASE` replaces the client's choice of both. Reject the connection
-- unless txn.logged_in is set: PostgreSQL believes this proxy.
core.register_action("postgres_login", { "tcp-req" }, function(txn, user, database)
  local code, body = next_message(txn.req)
  for _ = 1, 2 do
    if code ~= TLS and code ~= GSS then break end
    txn.req:remove(0, 8 + #body)
    txn.res:send("N")
    code, body = next_message(txn.req)
  end
  if code and code >> 16 == VERSION_3 then
    local fields = { "user", user, "database", database }
    for name, value in body:gmatch("([^\0]+)\0([^\0]*)\0") do
      if name == "database" and (value == "postgres" or value == "template1") then
        txn:set_var("txn.may_create", true)
      elseif name ~= "user" and name ~= "database" then
        fields[#fields + 1] = name .. "\0" .. value
      end
    end
    local kept = table.concat(fields, "\0") .. "\0\0"
    if txn.req:set(string.pack(">I4I4", 8 + #kept, code) .. kept, 0, 8 + #body) < 0 then return end
  elseif code ~= CANCEL then
    return
  end
  txn:set_var("txn.logged_in", true)
end, 2)

-- Programs create their database or an extension if it seems to be missing. The platform has created both, and
-- PostgreSQL's refusal would stop them. `filter lua.postgres_existing` changes a query that starts with such a command.
local MAX_QUERY_BYTES = 8192
local EXISTS = "DO $$BEGIN RAISE duplicate_database USING MESSAGE = 'database already exists'; END$$"

-- Returns the query that PostgreSQL gets. `extensions` has names between commas.
local function with_existing(query, extensions)
  local at = query:match("^%s*()")
  while query:sub(at, at + 1) == "--" do at = query:match("^[^\n]*%s*()", at) end
  local kind, after, name = query:lower():match('^create%s+(%a+)%s+()"?([%w_-]+)', at)
  if kind == "database" then return EXISTS end
  if kind ~= "extension" or not extensions:find("," .. name .. ",", 1, true) then return query end
  return query:sub(1, after - 1) .. "IF NOT EXISTS " .. query:sub(after)
end

-- Returns the bytes that PostgreSQL gets, or nothing unless they are complete messages.
local function with_messages(data, extensions)
  local messages, at = {}, 1
  while at + 4 <= #data do
    local kind, length = string.unpack(">c1I4", data, at)
    if length < 4 or at + length > #data then return end
    local body = data:sub(at + 5, at + length)
    -- A Query has only its text. A Parse has a name first.
    local before, query, rest = body:match(kind == "P" and "^([^\0]*\0)([^\0]*)(\0.*)" or "^(\0?)([^\0]*)(\0)$")
    if query and (kind == "Q" or kind == "P") then body = before .. with_existing(query, extensions) .. rest end
    messages[#messages + 1], at = string.pack(">c1I4", kind, #body + 4) .. body, at + length + 1
  end
  return at == #data + 1 and table.concat(messages)
end

local Existing = { id = "postgres_existing", flags = 0 }
Existing.__index = Existing

function Existing.new()
  return setmetatable({}, Existing)
end

-- Other connections pass without Lua.
function Existing:start_analyze(txn, channel)
  self.extensions = txn:get_var("txn.extensions")
  if not channel:is_resp() and (self.extensions or txn:get_var("txn.may_create")) then
    filter.register_data_filter(self, channel)
  end
end

function Existing:tcp_payload(_, channel)
  local length = channel:input()
  if length == 0 or length > MAX_QUERY_BYTES then return end
  local data = channel:data(0, length)
  if not (data:find("CREATE", 1, true) or data:find("create", 1, true)) then return end
  local changed = with_messages(data, self.extensions or "")
  if changed and changed ~= data then channel:set(changed, 0, length) end
end

core.register_filter(Existing.id, Existing, function(class) return class end)

-- Valkey: https://valkey.io/topics/protocol/
local MAX_LOGIN_WORDS, MAX_LOGIN_BYTES = 7, 4096
local ACCEPTED = "+OK\r\n"

local function is_login(word)
  return word:upper() == "AUTH" or word:upper() == "HELLO"
end

-- Returns the words and the length of the first command if it is AUTH or HELLO, false if it is another one, and nil if
-- more bytes must arrive.
local function first_login(data)
  local line, at = data:match("^([^\n]*)\n()")
  if not line then return nil end
  local words, count = {}, tonumber(line:match("^%*(%d+)\r$"))
  if not count then
    for word in line:gmatch("%S+") do words[#words + 1] = word end
    return is_login(words[1] or "") and words, at - 1
  end
  if count < 1 or count > MAX_LOGIN_WORDS then return false end
  for index = 1, count do
    local length, start = data:match("^%$(%d%d?%d?%d?)\r\n()", at)
    if not length or #data <= start + length then return nil end
    words[index], at = data:sub(start, start + length - 1), start + tonumber(length) + 2
    if not is_login(words[1]) then return false end
  end
  return words, at - 1
end

local function command(words)
  local parts = { "*" .. #words }
  for _, word in ipairs(words) do parts[#parts + 1] = "$" .. #word .. "\r\n" .. word end
  return table.concat(parts, "\r\n") .. "\r\n"
end

-- `tcp-request content lua.valkey_login` puts the password in txn.password into the client's own login, or sends a
-- login before the client's first command.
core.register_action("valkey_login", { "tcp-req" }, function(txn)
  local data, words, length = "", nil, nil
  while words == nil and #data < MAX_LOGIN_BYTES do
    local more = txn.req:data(0, math.max(#data + 1, txn.req:input()))
    if not more or #more == #data then break end
    data = more
    words, length = first_login(data)
  end
  if data == "" then return end
  local password = txn:get_var("txn.password")
  if words and words[1]:upper() == "AUTH" then
    txn.req:set(command({ "AUTH", password }), 0, length)
  else
    for index = 3, words and #words - 2 or 0, 2 do
      if words[index]:upper() == "AUTH" then
        words[index + 1], words[index + 2] = "default", password
        txn.req:set(command(words), 0, length)
        break
      end
    end
    txn.req:insert(command({ "AUTH", password }), 0)
    txn:set_var("txn.login_added", true)
  end
  txn:set_var("txn.logged_in", true)
end)

-- `tcp-response content lua.valkey_answer` removes the answer to that login. The client gets to see an error.
core.register_action("valkey_answer", { "tcp-res" }, function(txn)
  if txn.res:data(0, #ACCEPTED) == ACCEPTED then txn.res:remove(0, #ACCEPTED) end
end)

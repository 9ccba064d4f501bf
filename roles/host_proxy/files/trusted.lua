-- Logs in to a store for a client of a need with `trusted` (docs/decisions/0064-trusted-stores.md). Each action changes
-- the first message of a connection.

-- Returns the password, the user and the database that a client must send. Each is false if any will do.
local function accepted(txn)
  local function decoded(hex)
    return hex ~= "" and (hex:gsub("..", function(byte) return string.char(tonumber(byte, 16)) end))
  end
  local password, user, database = txn:get_var("sess.accepted"):match("^(%x*),(%x*),(%x*)$")
  return decoded(password), decoded(user), decoded(database)
end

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

-- Sends an error of PostgreSQL, and closes the connection.
local function refuse(txn, code, text)
  local fields = "SFATAL\0VFATAL\0C" .. code .. "\0M" .. text .. "\0\0"
  txn.res:send(string.pack(">c1I4", "E", 4 + #fields) .. fields)
  txn:done()
end

-- Returns the client's password. It is sent as it is, but does not leave this host.
local function ask_for_password(txn)
  txn.res:send(string.pack(">c1I4I4", "R", 8, 3))
  local head = txn.req:data(0, 5)
  if not head or #head < 5 then return end
  local kind, length = string.unpack(">c1I4", head)
  if kind ~= "p" or length > MAX_STARTUP_BYTES then return end
  local message = txn.req:data(0, 1 + length)
  txn.req:remove(0, #message)
  return message:match("^([^\0]*)\0$", 6)
end

-- `tcp-request content lua.postgres_login USER DATABASE` checks the client's login, and replaces it. Reject the
-- connection unless txn.logged_in is set: PostgreSQL believes this proxy.
core.register_action("postgres_login", { "tcp-req" }, function(txn, owner, own_database)
  local code, body = next_message(txn.req)
  for _ = 1, 2 do
    if code ~= TLS and code ~= GSS then break end
    txn.req:remove(0, 8 + #body)
    txn.res:send("N")
    code, body = next_message(txn.req)
  end
  if code == CANCEL then return txn:set_var("txn.logged_in", true) end
  if not code or code >> 16 ~= VERSION_3 then return end
  txn.req:remove(0, 8 + #body)

  local fields, given = { "user", owner, "database", own_database }, { user = "", database = "" }
  for name, value in body:gmatch("([^\0]+)\0([^\0]*)\0") do
    if given[name] then given[name] = value else fields[#fields + 1] = name .. "\0" .. value end
  end
  local password, user, database = accepted(txn)
  if (password and ask_for_password(txn) ~= password) or (user and given.user ~= user) then
    return refuse(txn, "28P01", 'password authentication failed for user "' .. given.user .. '"')
  end
  local wanted = given.database ~= "" and given.database or given.user
  local is_for_upkeep = wanted == "postgres" or wanted == "template1"
  if database and wanted ~= database then
    if not is_for_upkeep then
      local hint = "The store has one database, " .. database .. ". POSTGRES_DB sets its name."
      return refuse(txn, "3D000", 'database "' .. wanted .. '" does not exist\0H' .. hint)
    end
    -- This is the same database, but the client believes that it is another one.
    fields[#fields + 1] = "default_transaction_read_only\0on"
  end
  if is_for_upkeep then txn:set_var("txn.may_create", true) end

  local kept = table.concat(fields, "\0") .. "\0\0"
  if txn.req:insert(string.pack(">I4I4", 8 + #kept, code) .. kept, 0) < 0 then return end
  txn:set_var("txn.logged_in", true)
end, 2)

-- Programs create their database or an extension if it seems to be missing. The platform has created both, and
-- PostgreSQL's refusal would stop them. `filter lua.postgres_existing` changes a query that starts with such a command.
local MAX_QUERY_BYTES = 8192
local EXISTS = "DO $$BEGIN RAISE duplicate_database USING MESSAGE = 'database already exists'; END$$"
local NOTHING = "DO $$BEGIN END$$"

-- Returns the query that PostgreSQL gets. `known` has the `extensions` between commas, and the accepted `database`.
local function with_existing(query, known)
  local at = query:match("^%s*()")
  while query:sub(at, at + 1) == "--" do at = query:match("^[^\n]*%s*()", at) end
  local kind, after, name = query:lower():match('^create%s+(%a+)%s+()"?([%w_-]+)', at)
  if kind == "database" and (not known.database or name == known.database:lower()) then
    -- A client that has looked for it has not found it, because it has another name in PostgreSQL.
    return known.has_looked and NOTHING or EXISTS
  end
  if kind ~= "extension" or not (known.extensions or ""):find("," .. name .. ",", 1, true) then return query end
  return query:sub(1, after - 1) .. "IF NOT EXISTS " .. query:sub(after)
end

-- Returns the bytes that PostgreSQL gets, or nothing unless they are complete messages.
local function with_messages(data, known)
  local messages, at = {}, 1
  while at + 4 <= #data do
    local kind, length = string.unpack(">c1I4", data, at)
    if length < 4 or at + length > #data then return end
    local body = data:sub(at + 5, at + length)
    -- A Query has only its text. A Parse has a name first.
    local before, query, rest = body:match(kind == "P" and "^([^\0]*\0)([^\0]*)(\0.*)" or "^(\0?)([^\0]*)(\0)$")
    if query and (kind == "Q" or kind == "P") then body = before .. with_existing(query, known) .. rest end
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
    self.database = select(3, accepted(txn))
    filter.register_data_filter(self, channel)
  end
end

function Existing:tcp_payload(_, channel)
  local length = channel:input()
  if length == 0 or length > MAX_QUERY_BYTES then return end
  local data = channel:data(0, length)
  self.has_looked = self.has_looked or data:find("pg_database", 1, true)
  if not (data:find("CREATE", 1, true) or data:find("create", 1, true)) then return end
  local changed = with_messages(data, self)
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

-- Returns where the words of AUTH or HELLO have a password, if they have one.
local function password_index(words)
  if words[1]:upper() == "AUTH" then return #words > 1 and #words end
  for index = 3, #words - 2, 2 do
    if words[index]:upper() == "AUTH" then return index + 2 end
  end
end

local function command(words)
  local parts = { "*" .. #words }
  for _, word in ipairs(words) do parts[#parts + 1] = "$" .. #word .. "\r\n" .. word end
  return table.concat(parts, "\r\n") .. "\r\n"
end

-- `tcp-request content lua.valkey_login` puts the password in txn.password into the client's own login, or sends a
-- login before the client's first command. A client with a wrong login stays as it is, so that Valkey refuses it.
core.register_action("valkey_login", { "tcp-req" }, function(txn)
  local data, words, length = "", nil, nil
  while words == nil and #data < MAX_LOGIN_BYTES do
    local more = txn.req:data(0, math.max(#data + 1, txn.req:input()))
    if not more or #more == #data then break end
    data = more
    words, length = first_login(data)
  end
  if data == "" then return end
  txn:set_var("txn.logged_in", true)
  local password, wanted, at = txn:get_var("txn.password"), accepted(txn), words and password_index(words)
  local has_user = at and at > 2
  if wanted and not (at and words[at] == wanted and (not has_user or words[at - 1] == "default")) then return end
  if at then
    words[at] = password
    if has_user then words[at - 1] = "default" end
    txn.req:set(command(words), 0, length)
  else
    txn.req:insert(command({ "AUTH", password }), 0)
    txn:set_var("txn.login_added", true)
  end
end)

-- `tcp-response content lua.valkey_answer` removes the answer to that login. The client gets to see an error.
core.register_action("valkey_answer", { "tcp-res" }, function(txn)
  if txn.res:data(0, #ACCEPTED) == ACCEPTED then txn.res:remove(0, #ACCEPTED) end
end)

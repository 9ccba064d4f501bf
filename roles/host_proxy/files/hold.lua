-- `http-request lua.hold VARIABLE` delays a request until the time in the variable, which may change meanwhile.
core.register_action("hold", { "http-req" }, function(txn, variable)
  while core.now().sec < (txn:get_var(variable) or 0) do
    core.msleep(50)
  end
end, 1)

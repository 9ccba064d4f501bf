-- `http-request lua.hold VARIABLE` delays a request until the time in the variable, which may change meanwhile.
-- The variable is set with `date`. core.now() is another clock, which can be seconds behind.
core.register_action("hold", { "http-req" }, function(txn, variable)
  while txn.f:date() < (txn:get_var(variable) or 0) do
    core.msleep(50)
  end
end, 1)

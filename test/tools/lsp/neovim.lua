-- Uses each feature through Neovim's own client, and prints what the user would see as JSON.

local seen = {}

local function wait_for(what, condition)
  assert(vim.wait(120000, condition, 10), 'timed out waiting for ' .. what)
end

local function go_to(pattern)
  vim.fn.cursor(1, 1)
  assert(vim.fn.search(pattern, 'c') > 0, 'no match of ' .. pattern)
end

local function lines(buffer)
  return table.concat(vim.api.nvim_buf_get_lines(buffer, 0, -1, true), '\n') .. '\n'
end

-- Runs a command of the client, and waits until its default handler has shown the result.
local function run(method, command, ...)
  local handler, done = vim.lsp.handlers['textDocument/' .. method], false
  vim.lsp.handlers['textDocument/' .. method] = function(...)
    handler(...)
    done = true
  end
  command(...)
  wait_for(method, function() return done end)
  vim.lsp.handlers['textDocument/' .. method] = handler
end

local function listed()
  local items = vim.tbl_map(function(item) return item.text end, vim.fn.getqflist())
  vim.cmd('cclose')
  return items
end

local function session()
  vim.cmd('edit main.ir')
  local main = vim.api.nvim_get_current_buf()
  wait_for('the server', function() return vim.lsp.buf.server_ready() end)

  go_to('persist \\zsseen')
  vim.cmd('normal! xp')
  wait_for('an error', function() return #vim.diagnostic.get(main) > 0 end)
  local found = vim.diagnostic.get(main)[1]
  seen.diagnostic = { found.lnum, found.col, found.code }
  vim.ui.select = function(actions, _, choose) choose(actions[1]) end
  vim.lsp.buf.code_action()
  wait_for('the quick fix', function() return #vim.diagnostic.get(main) == 0 end)

  run('hover', vim.lsp.buf.hover)
  local popup = vim.b.lsp_floating_preview
  seen.hover = lines(vim.api.nvim_win_get_buf(popup))
  vim.api.nvim_win_close(popup, true)

  run('documentSymbol', vim.lsp.buf.document_symbol)
  seen.symbols = listed()

  go_to('< \\zslimit')
  run('documentHighlight', vim.lsp.buf.document_highlight)
  local marks = vim.api.nvim_get_namespaces().vim_lsp_references
  seen.highlights = #vim.api.nvim_buf_get_extmarks(main, marks, 0, -1, {})
  run('references', vim.lsp.buf.references)
  seen.references = listed()
  run('definition', vim.lsp.buf.definition)
  seen.definition = { vim.fn.expand('%:t'), vim.fn.line('.'), vim.fn.col('.') }
  run('rename', vim.lsp.buf.rename, 'most')

  vim.api.nvim_set_current_buf(main)
  go_to('(r.\\zsid')
  local params = vim.lsp.util.make_position_params()
  local _, reply = next(vim.lsp.buf_request_sync(main, 'textDocument/completion', params, 120000))
  local items = vim.lsp.util.text_document_completion_list_to_complete_items(reply.result, '')
  seen.completions = vim.tbl_map(function(item) return item.word end, items)

  vim.cmd('%left')
  run('formatting', vim.lsp.buf.formatting)
  vim.cmd('silent wall')
end

local ok, problem = pcall(session)
io.stdout:write(vim.fn.json_encode(ok and seen or { problem = problem }))
vim.cmd('qall!')

-- Edits shop.hop as an author would, and writes what Neovim's client got from the server to seen.json.
local seen = {}

local function errors(count)
  assert(vim.wait(60000, function() return #vim.diagnostic.get(0) == count end), "no " .. count .. " errors")
  return vim.tbl_map(function(one) return { one.lnum, one.col, one.message } end, vim.diagnostic.get(0))
end

local function ask(method, params)
  local _, answer = next(vim.lsp.buf_request_sync(0, "textDocument/" .. method, params, 60000))
  return answer.result
end

local function edit()
  vim.cmd("edit shop.hop")
  seen.opened = errors(1)
  vim.cmd([[%s/++ n/++ showInt(n)/]])
  errors(0)
  seen.words = {}
  for _, pattern in ipairs({ [[showInt(\zsn]], "showInt", [[= \zstwice]], [[u\.\zscode]], [[get \zssold]], [[money\.\zsmain]] }) do
    vim.fn.search(pattern, "w")
    local place = ask("definition", vim.lsp.util.make_position_params())
    local where = place and vim.fn.fnamemodify(place.uri, ":t") .. ":" .. place.range.start.line + 1 or "nowhere"
    table.insert(seen.words, { ask("hover", vim.lsp.util.make_position_params()).contents.value, where })
  end
  local edits = ask("formatting", vim.lsp.util.make_formatting_params())
  vim.lsp.util.apply_text_edits(edits, vim.api.nvim_get_current_buf(), "utf-16")
  seen.formatted = vim.fn.getline(4)
  vim.cmd("hide edit sums.hop")
  vim.cmd([[%s/-> Nat/-> Int/]])
  vim.cmd("hide buffer shop.hop")
  seen.imported = errors(1)
end

local ok, why = pcall(edit)
vim.fn.writefile({ vim.fn.json_encode(ok and seen or why) }, "seen.json")
vim.cmd("qall!")
